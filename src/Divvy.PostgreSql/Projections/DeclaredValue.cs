namespace Divvy.PostgreSql.Projections;

/// <summary>An object that is written as its member's declared type, which knows its discriminator.</summary>
internal sealed record DeclaredValue(object Value, Type Type);
