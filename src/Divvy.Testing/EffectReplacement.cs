using System.Reflection;
using Divvy.Entities;

namespace Divvy.Testing;

/// <summary>Runs a test's delegate instead of the method of an effect.</summary>
internal sealed class EffectReplacement
{
    private const BindingFlags Unwrapped = BindingFlags.DoNotWrapExceptions;

    private static readonly MethodInfo readArgument =
        typeof(EffectRun).GetMethod(nameof(EffectRun.Argument), [typeof(int), typeof(string)])!;

    private static readonly MethodInfo returnResult = typeof(EffectRun).GetMethod(nameof(EffectRun.Return))!;

    private readonly Delegate replacement;
    private readonly MethodInfo invoke;
    private readonly Type? result;

    /// <exception cref="ArgumentException">The delegate does not fit the method.</exception>
    public EffectReplacement(MethodInfo original, Delegate replacement)
    {
        this.replacement = replacement;
        invoke = replacement.GetType().GetMethod(nameof(Action.Invoke))!;
        result = ResultOf(original);
        var taken = invoke.GetParameters().Select(one => one.ParameterType).Where(IsArgument).ToList();
        var given = original.GetParameters().Where(IsSent).Select(one => one.ParameterType).ToList();
        if (!taken.SequenceEqual(given.Take(taken.Count)) || ResultOf(invoke) != result)
        {
            throw new ArgumentException(
                $"A replacement of {original.Name} can take ({string.Join(", ", given.Select(type => type.Name))}), an"
                    + $" EffectInfo and a CancellationToken, and must return {result?.Name ?? "nothing"}.",
                nameof(replacement));
        }
    }

    public async ValueTask RunAsync(EffectRun run)
    {
        var info = new EffectInfo(run.Id, run.Attempt, run.Entity.Key);
        var index = 0;
        var arguments = Array.ConvertAll(invoke.GetParameters(), parameter =>
        {
            var type = parameter.ParameterType;
            if (IsArgument(type))
                return Call(readArgument.MakeGenericMethod(type), run, index++, parameter.Name);
            return type == typeof(EffectInfo) ? info : run.CancellationToken;
        });
        var returned = Call(invoke, replacement, arguments);
        returned = returned?.GetType().GetMethod(nameof(ValueTask.AsTask))?.Invoke(returned, []) ?? returned;
        if (returned is Task task)
        {
            await task.ConfigureAwait(false);
            returned = task.GetType().GetProperty(nameof(Task<>.Result))?.GetValue(task);
        }

        if (result is not null)
            Call(returnResult.MakeGenericMethod(result), run, returned);
    }

    private static object? Call(MethodInfo method, object target, params object?[] arguments) =>
        method.Invoke(target, Unwrapped, binder: null, arguments, culture: null);

    private static bool IsArgument(Type type) => type != typeof(CancellationToken) && type != typeof(EffectInfo);

    private static bool IsSent(ParameterInfo parameter) => IsArgument(parameter.ParameterType)
        && !parameter.CustomAttributes.Any(
            attribute => attribute.AttributeType.Name is "FromServicesAttribute" or "FromKeyedServicesAttribute");

    /// <summary>Null: it has none.</summary>
    private static Type? ResultOf(MethodInfo method)
    {
        var type = method.ReturnType;
        if (type == typeof(void) || type == typeof(Task) || type == typeof(ValueTask))
            return null;
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        return definition == typeof(Task<>) || definition == typeof(ValueTask<>) ? type.GenericTypeArguments[0] : type;
    }
}
