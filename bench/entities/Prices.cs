#if !VERSION_0_2
namespace Shop;

public sealed record CentPrice(long Cents);

public sealed record EuroPrice(decimal Euros);

[EntityName("Product")]
public sealed class CentProduct() : Entity<CentPrice>(() => new(0))
{
    public void Raise() => State = new(State.Cents + 1);
}

/// <summary>The next version, which migrates the price.</summary>
[EntityName("Product")]
public sealed class EuroProduct() : Entity<EuroPrice>(() => new(0))
{
    public void Raise() => State = new(State.Euros + 0.01m);

    [ReadOnly]
    public decimal Read() => State.Euros;
}

/// <summary>The routes of <c>bench/run.py entities rewrite</c>.</summary>
internal static class Prices
{
    private static readonly ParallelOptions many = new() { MaxDegreeOfParallelism = 256 };

    public static void Add(IServiceCollection services, string? unit)
    {
        if (unit is "cents")
            services.AddEntity<CentProduct>();
        if (unit is "euros")
            services.AddEntity<EuroProduct>().AddShardStore("shop", store => store.AddMigration<CentPrice, EuroPrice>(old => new(old.Cents / 100m)));
    }

    public static void Map(WebApplication app, EntityClient entities)
    {
        app.MapPost("/prices", (int count) => Parallel.ForAsync(
            0, count, many, async (key, token) => await entities.Get<CentProduct>($"key-{key}").RaiseAsync(token)));
        app.MapGet("/prices", async (int count) =>
        {
            var cents = 0L;
            await Parallel.ForAsync(0, count, many, async (key, token) =>
                Interlocked.Add(ref cents, (long)(100 * await entities.Get<EuroProduct>($"key-{key}").ReadAsync(token))));
            return cents;
        });
    }
}
#endif
