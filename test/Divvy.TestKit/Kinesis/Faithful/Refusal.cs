namespace Divvy.TestKit.Kinesis.Faithful;

/// <summary>An error that the service answers with.</summary>
internal sealed class Refusal(string type, string message, int status = 400) : Exception(message)
{
    public string Type => type;

    public int Status => status;

    public static Refusal NotFound(string what) => new("ResourceNotFoundException", $"{what} not found.");

    public static Refusal InUse(string message) => new("ResourceInUseException", message);

    public static Refusal Invalid(string message) => new("InvalidArgumentException", message);

    public static Refusal Throughput(string shard) =>
        new("ProvisionedThroughputExceededException", $"Rate exceeded for shard {shard}.");
}
