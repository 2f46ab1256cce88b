using System.Buffers;
using Divvy.Consensus.Mvcc;
using Divvy.Consensus.Mvcc.Watching;
using Divvy.Rpc.Etcd;
using Divvy.Rpc.Protocol;
using Divvy.Store.Services;

namespace Divvy.Store.Tests.Services;

public sealed class WatchResponsesTests
{
    private readonly MvccStore store = new(new MvccOptions());
    private readonly WatchHub hub;
    private readonly WatchStream stream;
    private readonly WatchResponses mapping = new(revision => new() { Revision = revision }, 1 << 20);

    public WatchResponsesTests()
    {
        hub = new(store, new());
        stream = hub.OpenStream(TimeSpan.Zero);
    }

    [Fact]
    public void From_FewMessages_KeepsOneRevisionInEachResponse()
    {
        Watch(2);

        Put(3);

        Send().Select(response => response.Events.Count).ShouldBe([1, 1, 1, 1, 1, 1]);
    }

    [Fact]
    public void From_Backlog_GivesEachWatcherItsRevisionsInOneResponse()
    {
        Watch(40);

        Put(3);

        var responses = Send();
        responses.Select(response => response.WatchId).ShouldBe(Enumerable.Range(0, 40).Select(id => (long)id), ignoreOrder: true);
        responses.ShouldAllBe(response => response.Header.Revision == 4 && Revisions(response) == "2 3 4");
    }

    [Fact]
    public void From_ProgressInABacklog_IsNotOvertaken()
    {
        Watch(1);

        Put(WatchResponses.Backlog);
        stream.RequestProgress();
        Put(1);

        Send().Select(response => response.Events.Count).ShouldBe([WatchResponses.Backlog, 0, 1]);
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(100_000)]
    public void From_LargeValues_MergesOnlyUpToTheLimit(int bytes)
    {
        Watch(2);

        Put(40, bytes);

        var responses = Send();
        responses.ShouldAllBe(response => response.Events.Count == 1 || response.CalculateSize() < WatchResponses.MaxMergedBytes + 200);
        foreach (var watcher in responses.GroupBy(response => response.WatchId))
            string.Join(' ', watcher.Select(Revisions)).ShouldBe(string.Join(' ', Enumerable.Range(2, 40)));
    }

    private static string Revisions(WatchResponse response) => string.Join(' ', response.Events.Select(one => one.Kv.ModRevision));

    private void Watch(int watchers)
    {
        for (var index = 0; index < watchers; index++)
            stream.Create(new WatchSpec(KeyRange.Single("k"u8.ToArray())));
        Send();
    }

    private void Put(int times, int bytes = 1)
    {
        for (var index = 0; index < times; index++)
        {
            store.Apply(store.Revision, new PutOperation("k"u8.ToArray(), new byte[bytes]));
            hub.Publish();
        }
    }

    /// <summary>Also checks that a client on a socket gets the same as one in the process.</summary>
    private List<WatchResponse> Send()
    {
        var messages = new List<WatchMessage>();
        stream.Take(messages, int.MaxValue);
        var responses = mapping.From(messages);
        foreach (var response in responses)
        {
            var output = new ArrayBufferWriter<byte>();
            MessageFrame.Write(response, output).ShouldBe(response.CalculateSize());
            var sent = new ReadOnlySequence<byte>(output.WrittenMemory);
            MessageFrame.TryRead(ref sent, WatchResponse.Parser, int.MaxValue, out var read).ShouldBeTrue();
            read.ShouldBe(response);
        }
        return responses;
    }
}
