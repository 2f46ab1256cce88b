using System.Globalization;
using Vogen;

namespace Divvy.Types.Tests.Library;

[ValueObject<int>]
public readonly partial struct Cents : IHasMeaning
{
    string IHasMeaning.Meaning => IsInitialized() ? Meanings.OfEuros(Value / 100m) : "unset";
}

[ValueObject<decimal>]
public readonly partial struct Euros : IHasMeaning
{
    string IHasMeaning.Meaning => IsInitialized() ? Meanings.OfEuros(Value) : "unset";
}

[ValueObject<string>]
public sealed partial class Sku : IHasMeaning
{
    string IHasMeaning.Meaning => string.Create(CultureInfo.InvariantCulture, $"'{Value}'");
}
