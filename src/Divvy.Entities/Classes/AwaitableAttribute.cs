namespace Divvy.Entities;

/// <summary>Marks a read-only method of an <see cref="Entity"/> that returns null until there is an outcome. Callers
/// can wait for that with a generated method, such as <c>WaitForPaymentAsync</c> for <c>Payment</c>.</summary>
/// <remarks>It implies <see cref="ReadOnlyAttribute"/>. The method runs again after the entity has changed, but not
/// after every turn, so an outcome must stay in the state.</remarks>
[AttributeUsage(AttributeTargets.Method)]
public sealed class AwaitableAttribute : Attribute;
