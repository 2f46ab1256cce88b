using System.Buffers.Text;
using System.Text;
using Divvy.Consensus.Auth;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Auth;
using Google.Protobuf;

namespace Divvy.Store.Services;

/// <summary>Permissions and password hashes as messages and back.</summary>
internal static class AuthMapping
{
    /// <summary>A permission as the core has it.
    /// <exception cref="RpcException">InvalidArgument: there is none.</exception></summary>
    public static KeyPermission ToPermission(Permission? message) => message is null
        ? throw EtcdErrors.ToException(AuthOutcome.PermissionNotGiven)
        : new KeyPermission((PermissionKind)message.PermType, message.Key.Memory, message.RangeEnd.Memory);

    /// <exception cref="RpcException">InvalidArgument: it is not a bcrypt hash in base64.</exception>
    public static string ToHash(string hashedPassword) =>
        Base64.IsValid(hashedPassword)
        && Encoding.Latin1.GetString(Convert.FromBase64String(hashedPassword)) is var hash && Bcrypt.IsValid(hash)
            ? hash
            : throw new RpcException(RpcStatusCode.InvalidArgument, "hashedPassword must be a bcrypt hash in base64");

    public static Permission ToMessage(KeyPermission permission) => new()
    {
        PermType = (Permission.Types.Type)permission.Kind,
        Key = UnsafeByteOperations.UnsafeWrap(permission.Key),
        RangeEnd = UnsafeByteOperations.UnsafeWrap(permission.RangeEnd),
    };
}
