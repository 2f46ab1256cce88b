using System.Security.Cryptography;
using System.Text;
using Divvy.Consensus.Auth;
using Divvy.Consensus.Mvcc;
using Divvy.Consensus.State;
using Divvy.Rpc.Etcd;
using Divvy.Store.Auth;
using Divvy.Store.Bolt;
using Divvy.Store.Services;
using Google.Protobuf;

namespace Divvy.Store.Recovery.EtcdSnapshots;

/// <summary>Writes a state as a snapshot that etcd 3.4 and later can restore (<see cref="EtcdSchema"/>).</summary>
internal static class EtcdSnapshotWriter
{
    /// <summary>The users with bcrypt hashes, which are the only kind that etcd can check.</summary>
    /// <param name="auth">The users.</param>
    /// <param name="passwords">Replace those of the users that they name.</param>
    /// <exception cref="ArgumentException">A password is missing, or is for nobody.</exception>
    public static List<AuthUser> UsersOf(AuthStore auth, IReadOnlyDictionary<string, string> passwords)
    {
        if (passwords.Keys.FirstOrDefault(name => auth.FindUser(name)?.PasswordHash is null) is { } unknown)
            throw new ArgumentException($"the snapshot has no user '{unknown}' with a password");
        var missing = auth.Users
            .Where(user => user.PasswordHash is { } hash && !Bcrypt.IsItsKind(hash))
            .Select(user => user.Name).Except(passwords.Keys).ToList();
        if (missing.Count > 0)
        {
            throw new ArgumentException(
                $"etcd cannot check the password hashes of these users: {string.Join(", ", missing)}."
                + " Set their passwords with --passwords.");
        }
        return
        [
            .. auth.Users.Select(user => passwords.TryGetValue(user.Name, out var password)
                ? user with { PasswordHash = Bcrypt.Hash(password) }
                : user),
        ];
    }

    /// <param name="state">The state.</param>
    /// <param name="users">From <see cref="UsersOf"/>.</param>
    /// <param name="file">An empty stream that can be read and sought too.</param>
    /// <param name="progress">Gets the part that is written, from 0 to 1.</param>
    public static void Write(StateMachine state, List<AuthUser> users, Stream file, Action<double>? progress)
    {
        var (bolt, records) = (new BoltWriter(file), state.Mvcc.RecordsByRevision());
        bolt.Write(EtcdSchema.Keys, records.Select((record, index) =>
        {
            progress?.Invoke((double)index / records.Count);
            return EntryOf(record);
        }));
        WriteSorted(EtcdSchema.Leases, state.Mvcc.Leases.Select(lease => new BoltEntry(
            EtcdSchema.Number(lease.Id),
            ProtoField.Write(new(1, lease.Id), new(2, lease.TtlSeconds), new(3, lease.CheckpointSeconds)))));
        WriteSorted(EtcdSchema.Users, users.Select(EntryOf));
        WriteSorted(EtcdSchema.Roles, state.Auth.Roles.Select(EntryOf));
        WriteSorted(
            EtcdSchema.Auth,
            [
                Named(EtcdSchema.AuthEnabled, [state.Auth.IsEnabled ? (byte)1 : (byte)0]),
                Named(EtcdSchema.AuthRevision, EtcdSchema.Number(state.Auth.Revision)),
            ]);
        var compacted = EtcdSchema.RevisionKey(state.Mvcc.CompactedRevision);
        WriteSorted(EtcdSchema.Meta, state.Mvcc.CompactedRevision <= 0
            ? []
            : [Named(EtcdSchema.ScheduledCompaction, compacted), Named(EtcdSchema.FinishedCompaction, compacted)]);
        foreach (var bucket in EtcdSchema.Others)
            bolt.Write(bucket, []);
        bolt.Finish();
        file.Position = 0;
        file.Write(SHA256.HashData(file));

        void WriteSorted(string bucket, IEnumerable<BoltEntry> entries) =>
            bolt.Write(bucket, entries.OrderBy(entry => entry.Key.ToArray(), KeyOrder.Instance));
    }

    private static BoltEntry Named(string name, byte[] value) => new(Encoding.UTF8.GetBytes(name), value);

    private static ProtoField Text(int tag, string text) => new(tag, Bytes: ByteString.CopyFromUtf8(text));

    private static BoltEntry EntryOf(KeyRecord record)
    {
        var value = record.ToKeyValue();
        value.ModRevision = record.IsTombstone ? 0 : record.ModRevision;
        return new(
            EtcdSchema.RevisionKey(record.ModRevision, record.SubRevision, record.IsTombstone), value.ToByteArray());
    }

    private static BoltEntry EntryOf(AuthUser user) => Named(user.Name, ProtoField.Write(
    [
        Text(1, user.Name),
        Text(2, user.PasswordHash ?? ""),
        .. user.Roles.Select(role => Text(3, role)),
        new(4, Bytes: new UserAddOptions { NoPassword = user.PasswordHash is null }.ToByteString()),
    ]));

    private static BoltEntry EntryOf(AuthRole role) => Named(role.Name, ProtoField.Write(
    [
        Text(1, role.Name),
        .. role.Permissions.Select(one => new ProtoField(2, Bytes: AuthMapping.ToMessage(one).ToByteString())),
    ]));
}
