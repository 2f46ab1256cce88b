using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Auth;

/// <summary>The state of an <see cref="AuthStore"/> as bytes: a version, then lengths and contents in a fixed order.
/// Equal states give equal bytes.</summary>
internal sealed record AuthSnapshot(
    bool IsEnabled,
    long Revision,
    SortedDictionary<string, AuthUser> Users,
    SortedDictionary<string, AuthRole> Roles)
{
    private const byte FormatVersion = 1;

    public static void Write(
        IBufferWriter<byte> output,
        bool isEnabled,
        long revision,
        IReadOnlyCollection<AuthUser> users,
        IReadOnlyCollection<AuthRole> roles)
    {
        var writer = new PackedWriter();
        writer.Byte(FormatVersion);
        writer.Flag(isEnabled);
        writer.FixedSigned(revision);
        writer.FixedSigned(users.Count);
        foreach (var user in users)
        {
            WriteText(writer, user.Name);
            writer.Flag(user.PasswordHash is not null);
            if (user.PasswordHash is not null)
                WriteText(writer, user.PasswordHash);
            writer.FixedSigned(user.Roles.Length);
            foreach (var role in user.Roles)
                WriteText(writer, role);
        }
        writer.FixedSigned(roles.Count);
        foreach (var role in roles)
        {
            WriteText(writer, role.Name);
            writer.FixedSigned(role.Permissions.Length);
            foreach (var permission in role.Permissions)
            {
                writer.FixedSigned((long)permission.Kind);
                WriteBytes(writer, permission.Key.Span);
                WriteBytes(writer, permission.RangeEnd.Span);
            }
        }
        output.Write(writer.Written.Span);
    }

    public static AuthSnapshot Read(ReadOnlySpan<byte> input)
    {
        var reader = new PackedReader(input, "users and roles are damaged");
        var version = reader.Byte();
        if (version != FormatVersion)
            throw new InvalidDataException($"users and roles are of format {version}; {FormatVersion} can be read");
        var isEnabled = reader.Byte() != 0;
        var revision = reader.FixedSigned();
        var users = new SortedDictionary<string, AuthUser>(StringComparer.Ordinal);
        for (var left = reader.FixedSigned(); left > 0; left--)
        {
            var name = ReadText(ref reader);
            var passwordHash = reader.Byte() == 0 ? null : ReadText(ref reader);
            users[name] = new AuthUser(name, passwordHash, ReadRoles(ref reader));
        }
        var roles = new SortedDictionary<string, AuthRole>(StringComparer.Ordinal);
        for (var left = reader.FixedSigned(); left > 0; left--)
        {
            var role = new AuthRole(ReadText(ref reader), ReadPermissions(ref reader));
            roles[role.Name] = role;
        }
        reader.End();
        return new AuthSnapshot(isEnabled, revision, users, roles);
    }

    private static ImmutableArray<string> ReadRoles(ref PackedReader reader)
    {
        var roles = ImmutableArray.CreateBuilder<string>();
        for (var left = reader.FixedSigned(); left > 0; left--)
            roles.Add(ReadText(ref reader));
        return roles.ToImmutable();
    }

    private static ImmutableArray<KeyPermission> ReadPermissions(ref PackedReader reader)
    {
        var permissions = ImmutableArray.CreateBuilder<KeyPermission>();
        for (var left = reader.FixedSigned(); left > 0; left--)
        {
            var kind = (PermissionKind)reader.FixedSigned();
            permissions.Add(new KeyPermission(kind, ReadBytes(ref reader), ReadBytes(ref reader)));
        }
        return permissions.ToImmutable();
    }

    /// <summary>In this format a length has eight bytes.</summary>
    private static void WriteBytes(PackedWriter writer, ReadOnlySpan<byte> value)
    {
        writer.FixedSigned(value.Length);
        writer.Raw(value);
    }

    private static void WriteText(PackedWriter writer, string value) =>
        WriteBytes(writer, Encoding.UTF8.GetBytes(value));

    private static byte[] ReadBytes(ref PackedReader reader)
    {
        var length = reader.FixedSigned();
        return reader.Take(length).ToArray();
    }

    private static string ReadText(ref PackedReader reader) => Encoding.UTF8.GetString(ReadBytes(ref reader));
}
