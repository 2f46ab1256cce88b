using Divvy.Entities;
using Divvy.Streams.Kinesis;

namespace Divvy.Streams.Feeding;

/// <summary>How the records of a stream reach a class of entities.</summary>
/// <param name="Transport">Reaches the entities.</param>
/// <param name="Deliver">Calls the method for a record.</param>
/// <param name="KeyOf">The key of a record's entity.</param>
internal sealed record RecordRoute<T>(
    EntityTransport Transport, Action<EntitySender<T>, StreamRecord> Deliver, Func<StreamRecord, string> KeyOf)
    where T : Entity;
