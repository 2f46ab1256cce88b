namespace Divvy.Kinesis.Consuming;

/// <summary>A processor with services of its own. These can keep the changes of a batch that has failed, as a
/// <c>DbContext</c> does.</summary>
internal interface IHasScope;
