using System.Globalization;
using System.Text.Json;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Shapes;

/// <summary>What must be translated in one type itself, apart from the types that it refers to. Immutable.</summary>
internal sealed class TypePlan
{
    private readonly TypeShape type;

    /// <summary>The members of an enum that only other versions have.</summary>
    private readonly List<MemberShape> foreign = [];

    /// <summary>The members of a caller's enum that have no recorded number.</summary>
    private readonly List<MemberShape> unrecorded = [];

    private readonly EnumNumbers? numbers;

    public TypePlan(TypeShape type, ShapeBinding binding)
    {
        this.type = type;
        History = binding.HistoryOf(type.Name);
        Restrictions = binding.RestrictionsOf(type.Name);
        if (type.IsNumbered && binding != ShapeBinding.None)
        {
            var numbered = binding.Numbered(type);
            foreign.AddRange(History?.Foreign ?? []);
            if (binding.IsOfCaller && History is not null)
                unrecorded.AddRange(numbered.Members.Where(member => !IsRecorded(member)));
            if (foreign.Count + unrecorded.Count > 0 || numbered.Members.Any(member => member.HasStoredNumber))
                numbers = new(numbered);
        }
        if (type.Kind == TypeKind.Object && History is not null)
        {
            var gone = History.Foreign.Select(member => member.Name).Concat(History.All.SelectMany(one => one.Removed));
            Obsolete.UnionWith(gone.Where(name => type.Find(name) is null && History.IsObsolete(name)));
            Unmigrated.UnionWith(binding.UnmigratedOf(type).Except(Obsolete));
            FormerDefaults.AddRange(binding.FormerDefaultsOf(type.Name));
            Needs |= History.Foreign.Any() ? Translation.ReadArgument : Translation.None;
            Needs |= History.HasNewerMembers ? Translation.Carry : Translation.None;
        }
        var hasChangedMembers = Obsolete.Count + Unmigrated.Count + FormerDefaults.Count > 0;
        Mark = binding.Forms.MarkOf(type.Name);
        if (numbers is not null || type.Formers.Count > 0 || hasChangedMembers || Mark != 0)
            Needs |= Translation.Read | Translation.ReadArgument;
        if (numbers is not null || type.WrittenAs is not "" || Restrictions.Count > 0 || Mark != 0)
            Needs |= Translation.Write;
        if (type is { Formers.Count: > 0, WrittenAs: "" } && Mark == 0)
            Needs |= Translation.Write | Translation.Check;
    }

    public Translation Needs { get; }

    /// <inheritdoc cref="StoredForms.MarkOf"/>
    public int Mark { get; }

    /// <inheritdoc cref="ShapeBinding.FormerDefaultsOf"/>
    public List<(string Member, string Json, bool NeedsMigration)> FormerDefaults { get; } = [];

    /// <inheritdoc cref="TypeHistory.IsWrittenLater"/>
    public bool IsWrittenLater => History?.IsWrittenLater == true;

    /// <inheritdoc cref="ShapeBinding.HistoryOf"/>
    private TypeHistory? History { get; }

    /// <summary>The members that are dropped from every value that is read.</summary>
    private HashSet<string> Obsolete { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <inheritdoc cref="ShapeBinding.UnmigratedOf"/>
    private HashSet<string> Unmigrated { get; } = [];

    /// <inheritdoc cref="ShapeBinding.RestrictionsOf"/>
    public List<(TypeShape Type, ShapeIndex Shapes)> Restrictions { get; }

    /// <summary>Whether a member that the type lacks is left out of a value.</summary>
    /// <exception cref="InvalidDataException">The value would be misread without the member.</exception>
    public bool Drops(JsonProperty member, Translation direction)
    {
        if (direction == Translation.Write || History is null)
            return false;
        if (Obsolete.Contains(member.Name))
            return true;
        if (Unmigrated.Contains(member.Name))
            throw new InvalidDataException($"It is a former {type.Text}, and this process lacks its migration.");
        var canIgnore = direction == Translation.ReadArgument ? History.CanIgnore(member) : null;
        return canIgnore != false
            ? canIgnore == true
            : throw new InvalidDataException($"The owner's version does not know its member '{member.Name}'.");
    }

    /// <summary>Translates the value of an enum.</summary>
    /// <exception cref="NotSupportedException">A caller sends a member that no instance has recorded.</exception>
    public long TranslateNumber(long number, Translation direction)
    {
        if (numbers is null || direction != Translation.Write)
            return numbers?.ToOwn(number) ?? number;
        foreach (var member in unrecorded)
        {
            if (type.Kind == TypeKind.Flags ? (number & member.Number) != 0 : number == member.Number)
                throw new NotSupportedException($"No instance knows {type.Text}.{member.Name}. Deploy them first.");
        }
        return numbers.ToStored(number);
    }

    /// <summary>Translates the key of a dictionary. An enum is written there by its name, or else by its number.
    /// </summary>
    public string TranslateKey(string key, Translation direction)
    {
        if (numbers is null)
            return key;
        var culture = CultureInfo.InvariantCulture;
        if (long.TryParse(key, culture, out var number))
            return TranslateNumber(number, direction).ToString(culture);
        // Flags have several names. Those that the build does not know become a number, and the others stay.
        var names = key.Split(", ");
        var unknown = direction == Translation.Write ? [] : foreign.FindAll(member => names.Contains(member.Name));
        if (unknown.Count == 0)
            return key;
        number = TranslateNumber(unknown.Aggregate(0L, (bits, member) => bits | member.Stored), direction);
        foreach (var name in names.Except(unknown.Select(member => member.Name)))
            number |= type.Find(name)?.Number ?? throw new InvalidDataException($"It cannot read the key '{key}'.");
        return number.ToString(culture);
    }

    private bool IsRecorded(MemberShape member) =>
        History!.All.SelectMany(recorded => recorded.Members).Any(one => one.Stored == member.Stored);
}
