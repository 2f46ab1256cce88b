using System.Buffers;
using RabbitMQ.Stream.Client;
using RabbitMQ.Stream.Client.Reliable;

namespace RabbitTotals;

/// <summary>Gives the sample something to read.</summary>
public static class Publishing
{
    private const int Partitions = 3;

    /// <summary>Creates the super stream if it is missing, and waits until the broker has confirmed each message.
    /// </summary>
    public static async Task PublishAsync(
        this StreamSystem system, string superStream, IReadOnlyCollection<(string Key, long Amount)> orders)
    {
        if (!await system.SuperStreamExists(superStream))
            await system.CreateSuperStream(new PartitionsSuperStreamSpec(superStream, Partitions));
        var confirmed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var waiting = orders.Count;
        var producer = await Producer.Create(new ProducerConfig(system, superStream)
        {
            SuperStreamConfig = new() { Routing = message => message.Properties.Subject },
            TimeoutMessageAfter = TimeSpan.FromMinutes(1),
            ConfirmationHandler = confirmation =>
            {
                if (confirmation.Status != ConfirmationStatus.Confirmed)
                    confirmed.TrySetException(new IOException($"A message was not stored: {confirmation.Status}."));
                if (Interlocked.Add(ref waiting, -confirmation.Messages.Count) == 0)
                    confirmed.TrySetResult();
                return Task.CompletedTask;
            },
        });
        try
        {
            foreach (var (key, amount) in orders)
            {
                var message = new Message(BitConverter.GetBytes(amount)) { Properties = new() { Subject = key } };
                await producer.Send(message);
            }

            await (orders.Count > 0 ? confirmed.Task : Task.CompletedTask);
        }
        finally
        {
            await producer.Close();
        }
    }

    public static long Amount(this Message message) => BitConverter.ToInt64(message.Data.Contents.ToArray());
}
