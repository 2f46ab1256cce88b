using System.Collections.Concurrent;
using Divvy.Entities.Tests.Shapes;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Versions;

/// <summary>One version of testdata/application.txt.</summary>
internal sealed class CompiledVersion(Compiler program)
{
    private static readonly ConcurrentDictionary<string, CompiledVersion> compiled = [];

    public static CompiledVersion Of(string source) => compiled.GetOrAdd(source, text => new(new Compiler().Add(text)));

    public void AddTo(IServiceCollection services) => program.AddTo(services.AddSingleton(this));

    public Task WriteAsync(EntityClient entities, string key, int number, DateTimeOffset until) => (Task)program.Invoke("Write", entities, key, number, until)!;

    /// <summary>The number that each place holds. Work that is still stored is missing.</summary>
    public Task<Dictionary<string, int>> ReadAsync(EntityClient entities, string key, int number) =>
        (Task<Dictionary<string, int>>)program.Invoke("Read", entities, key, number)!;
}
