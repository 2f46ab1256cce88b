using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Divvy.Configuration;

/// <summary>A section of the configuration that the application reads. Immutable.</summary>
/// <param name="path">Such as <c>Divvy:Store</c>.</param>
/// <param name="binder">Knows the types.</param>
/// <param name="types">All options classes that share the section.</param>
internal sealed class SettingsSection(string path, SettingsBinder binder, params Type[] types)
{
    public const string Root = "Divvy";

    public string Path => path;

    public SettingsBinder Binder => binder;

    public IReadOnlyList<Type> Types => types;

    /// <summary>Keys that the binder leaves to other code.</summary>
    public string[] OtherKeys { get; init; } = [];

    /// <summary>Binds the options of a name to this section. What is configured later overrides it.</summary>
    public OptionsBuilder<TOptions> Bind<TOptions>(OptionsBuilder<TOptions> options)
        where TOptions : class
    {
        AddTo(options.Services);
        options.Services.Add(SetupOf<TOptions>(options.Name));
        return options;
    }

    /// <summary>Binds the options of all names, once. Whatever code configures overrides it.</summary>
    public void BindAll<TOptions>(IServiceCollection services)
        where TOptions : class
    {
        if (AddTo(services))
            services.AddOptions().Insert(0, SetupOf<TOptions>(null));
    }

    /// <summary>Records that the application reads this section. False: that was known.</summary>
    public bool AddTo(IServiceCollection services)
    {
        services.TryAddSingleton(provider => new SettingsReporter(provider));
        if (services.Any(service => !service.IsKeyedService && service.ImplementationInstance == this))
            return false;
        services.AddSingleton(this);
        return true;
    }

    /// <inheritdoc cref="SettingsBinder.Bind"/>
    public List<string> Read(IConfiguration configuration, object options) =>
        binder.Bind(configuration.GetSection(path), options, OtherKeys);

    public IEnumerable<IgnoredSetting> FindIgnored(IConfiguration configuration, params string[] subsections) =>
        binder.FindIgnored(configuration.GetSection(path), types, [.. OtherKeys, .. subsections]);

    private ServiceDescriptor SetupOf<TOptions>(string? name)
        where TOptions : class =>
        ServiceDescriptor.Singleton<IConfigureOptions<TOptions>>(provider =>
            new ConfigureNamedOptions<TOptions>(name, options =>
            {
                if (provider.GetRequiredService<SettingsReporter>().Configuration is { } configuration
                    && Read(configuration, options) is [_, ..] errors)
                    throw new OptionsValidationException(name ?? "", typeof(TOptions), errors);
            }));
}
