using Divvy.Access.Roles;

namespace Divvy.Access.Users;

/// <summary>A user who has shown a credential, and what that grants at the moment: null once it is void.</summary>
internal sealed record Identity(string Name, Func<IReadOnlyList<Grant>?> Grants);
