using System.Collections.Concurrent;
using Divvy.Entities;

namespace Divvy.Testing;

/// <summary>What a test has arranged for the effects of all instances. Thread-safe.</summary>
internal sealed class TestEffects
{
    private readonly ConcurrentDictionary<(Type Class, string Method), EffectReplacement> replacements = [];
    private readonly ConcurrentDictionary<Type, TaskCompletionSource<TestInstance>> crashes = [];

    /// <exception cref="ArgumentException">There is no such method, or the delegate does not fit it.</exception>
    public void Replace<T>(string method, Delegate? replacement)
        where T : Effect
    {
        var known = EffectType.Of<T>().Methods.Values.Select(one => one.DeclaredName).ToList();
        if (!known.Contains(method))
            throw new ArgumentException($"{typeof(T).Name} has only {string.Join(", ", known)}.", nameof(method));
        if (replacement is null)
            replacements.TryRemove((typeof(T), method), out _);
        else
            replacements[(typeof(T), method)] = new(typeof(T).GetMethod(method)!, replacement);
    }

    /// <summary>Returns the instance on which the next effect of a class succeeds. Its result is never stored there.
    /// </summary>
    public Task<TestInstance> HoldNextResultAsync(Type effectClass) =>
        crashes.GetOrAdd(effectClass, _ => new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    public IEffectInterceptor InterceptorOf(TestInstance instance) => new Interceptor(this, instance);

    private sealed class Interceptor(TestEffects effects, TestInstance instance) : IEffectInterceptor
    {
        public Func<EffectRun, ValueTask>? FindReplacement(Type effectClass, EffectMethod method) =>
            effects.replacements.TryGetValue((effectClass, method.DeclaredName), out var found) ? found.RunAsync : null;

        public Task BeforeResultAsync(Type effectClass)
        {
            if (!effects.crashes.TryRemove(effectClass, out var crash))
                return Task.CompletedTask;
            crash.SetResult(instance);
            return new TaskCompletionSource().Task;
        }
    }
}
