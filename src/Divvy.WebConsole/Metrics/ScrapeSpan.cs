namespace Divvy.WebConsole.Metrics;

/// <summary>What a query is answered from.</summary>
/// <param name="First">Where <c>changes</c> counts from.</param>
/// <param name="Before">Where <c>rate</c> does.</param>
/// <param name="Now">The newest.</param>
internal sealed record ScrapeSpan(Scrape First, Scrape Before, Scrape Now);
