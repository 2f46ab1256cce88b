namespace Divvy.Client.Storage;

/// <summary>Creates the engine for <see cref="ShardStoreOptions.ConnectionString"/>. It is found by name, so that a
/// package reference and a setting are all that an application needs.</summary>
internal interface IStateEngineFactory
{
    private const string Name = "Divvy.PostgreSql.PostgreSqlEngineFactory, Divvy.PostgreSql";

    /// <exception cref="InvalidOperationException">The package is not there.</exception>
    static IStateEngineFactory Find() =>
        Type.GetType(Name) is { } type
            ? (IStateEngineFactory)Activator.CreateInstance(type)!
            : throw new InvalidOperationException(
                "Divvy:Store:ConnectionString needs the package Divvy.PostgreSql: add it to the application.");

    IStateEngine Create(IServiceProvider services, ShardStoreOptions options);
}
