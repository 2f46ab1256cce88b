using System.Runtime.CompilerServices;

#pragma warning disable RS0016, RS0026 // listed where they are now
// Programs that know these types by the assembly they came from find them in Divvy.Streams.Core.
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.Checkpoint))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.FormerStream))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.HashKeyRange))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.HashRangeAudit))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.LeaseAction))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.LeaseCap))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.LeaseMachine))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.LeaseOutcome))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.LeasePermission))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.LeasePurpose))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.LeaseSettings))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.LeaseShares))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.LeaseWrite))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.Lineage))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.ShardSync))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.ShareItem))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.StreamIdentity))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.StreamLease))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.StreamShard))]
[assembly: TypeForwardedTo(typeof(Divvy.Core.Streams.WorkerBeat))]
