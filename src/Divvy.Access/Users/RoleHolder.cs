using Divvy.Access.Roles;

namespace Divvy.Access.Users;

/// <summary>Someone to whom the settings grant roles: a user, a group of an issuer, or everybody.</summary>
/// <param name="Name">Describes the holder to an operator, such as <c>user ann</c>.</param>
/// <param name="Grants">The holder's roles.</param>
internal sealed record RoleHolder(string Name, IReadOnlyList<Grant> Grants)
{
    public static IEnumerable<RoleHolder> ListAll(IReadOnlyList<Grant> anonymous, UsersFile? file)
    {
        yield return new("anonymous callers", anonymous);
        foreach (var user in file?.Users ?? [])
            yield return new($"user {user.Name}", Grant.ParseAll(user.Roles));
        foreach (var issuer in file?.Issuers ?? [])
        {
            foreach (var (group, roles) in issuer.Roles)
                yield return new($"group {group} of {issuer.Issuer}", Grant.ParseAll(roles ?? []));
        }
    }
}
