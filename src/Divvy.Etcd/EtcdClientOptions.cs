using Divvy.Rpc;
using Divvy.Rpc.Client;

namespace Divvy.Client.Etcd;

/// <summary>How an <see cref="EtcdClient"/> reaches its store.</summary>
public sealed record EtcdClientOptions
{
    /// <summary>A read of a whole prefix comes in one message, so the limit of gRPC, 4 MiB, would be too low.</summary>
    public const int DefaultMaxResponseBytes = 256 * 1024 * 1024;

    /// <summary>The member endpoints to try, in order. At least one is required.</summary>
    public required IReadOnlyList<Uri> Endpoints { get; init; }

    /// <summary>The connection options: TLS, pings and limits. The defaults are those of HTTP channels, except for
    /// <see cref="DefaultMaxResponseBytes"/>.</summary>
    public HttpChannelOptions Http { get; init; } = new() { MaxReceiveMessageSize = DefaultMaxResponseBytes };

    /// <summary>Opens the channel to an endpoint. The client disposes it. Default: HTTP/2 with
    /// <see cref="Http"/>.</summary>
    public Func<Uri, IRpcChannel>? Channels { get; init; }

    /// <summary>The time limit for a call, including retries. Default: 5 seconds, as in etcd.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The user to authenticate as. Ignored if the store has authentication disabled. Default: none.</summary>
    public string? User { get; init; }

    public string? Password { get; init; }

    /// <summary>The path of a file that contains the password, instead of <see cref="Password"/>. It is read at every
    /// login, so a rotated password needs no restart. Default: none.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>The retry delay after all endpoints have failed once. It doubles each round. Default: 50 ms.</summary>
    public TimeSpan BackoffBase { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum retry delay. Default: 1 second, below etcd's usual election time.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The source of jitter for retry delays. Must be thread-safe. Default: the shared instance.</summary>
    public Random Dice { get; init; } = Random.Shared;

    /// <summary>How long a watch can be idle before it checks that the server is alive. After the same time again, it
    /// switches to another endpoint. Default: 15 seconds.</summary>
    public TimeSpan WatchIdleTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Returns the type name, and never the password.</summary>
    public override string ToString() => nameof(EtcdClientOptions);

    /// <summary>Throws an <see cref="ArgumentException"/> that lists everything that is wrong.</summary>
    internal void Validate()
    {
        var errors = new OptionErrors();
        errors.Require(Endpoints.Count > 0, nameof(Endpoints), "must not be empty");
        errors.Positive(Timeout);
        errors.Positive(BackoffBase);
        errors.NotBelow(BackoffMax, BackoffBase);
        errors.Positive(WatchIdleTimeout);
        errors.Require(Password is null || User is not null, nameof(Password), $"requires a {nameof(User)}");
        errors.Require(PasswordFile is null || User is not null, nameof(PasswordFile), $"requires a {nameof(User)}");
        errors.Require(PasswordFile is null || Password is null, nameof(PasswordFile), $"excludes {nameof(Password)}");
        OptionErrors.ThrowIfAny(errors);
    }
}
