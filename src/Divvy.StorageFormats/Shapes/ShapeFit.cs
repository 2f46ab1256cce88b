using System.Text.Json;

namespace Divvy.StorageFormats.Shapes;

/// <summary>Measures how a value fits a type, at any depth, and so decides which migration it needs.</summary>
/// <remarks>Only values of earlier releases need that, which have no <see cref="Marks"/>. <see cref="ShapeComparison"/>
/// also uses it to pair a recorded shape with a source type, and then checks that pair.</remarks>
internal sealed class ShapeFit
{
    private readonly ShapeIndex shapes;
    private readonly bool checksRange;
    private readonly HashSet<string> lacking = [];
    private int matches;
    private bool hasUnknown;

    /// <summary>The part of the value that cannot be read; null: all can.</summary>
    private string? misfit;

    private ShapeFit(ShapeIndex shapes, bool checksRange)
    {
        this.shapes = shapes;
        this.checksRange = checksRange;
    }

    private bool IsExact => misfit is null && !hasUnknown && lacking.Count == 0;

    private bool IsOfAnotherType => misfit is not null || (hasUnknown && lacking.Count > 0);

    /// <summary>Returns the type itself, or the source type of the migration that the value needs.</summary>
    public static TypeShape Choose(JsonElement json, TypeShape type, ShapeIndex shapes) =>
        type.Formers.Count == 0 ? type : new ShapeFit(shapes, checksRange: false).FindBest(json, type, "").Type;

    /// <summary>Returns those of some types that a value fits best. Only reading it can tell them apart.</summary>
    public static List<TypeShape> Narrow(JsonElement json, List<TypeShape> types, ShapeIndex shapes)
    {
        if (types.Count <= 1)
            return types;
        var measure = new ShapeFit(shapes, checksRange: false);
        var fits = types.Where(type => type.Kind is not (TypeKind.Any or TypeKind.Opaque))
            .Select(type => (Type: type, Fit: measure.Measure(json, type, ""))).ToList();
        var best = fits.Where(one => one.Fit.misfit is null && !(one.Fit.IsOfAnotherType && one.Fit.matches == 0))
            .Where(one => !fits.Exists(other => other.Fit.IsBetterThan(one.Fit) && !one.Fit.IsBetterThan(other.Fit)))
            .ToList();
        var hasAny = types.Exists(one => one.Kind == TypeKind.Any);
        var takesRest = hasAny && best.TrueForAll(one => one.Fit.IsOfAnotherType);
        var left = types.FindAll(type => type.Kind switch
        {
            TypeKind.Opaque => true,
            TypeKind.Any => takesRest,
            _ => !takesRest && best.Exists(one => one.Type == type),
        });
        return left.Count > 0 ? left : types[..1];
    }

    /// <summary>Returns the path of a part that is outside the range of its type; null: there is none.</summary>
    public static string? FindOutOfRange(JsonElement json, TypeShape type, ShapeIndex shapes) =>
        new ShapeFit(shapes, checksRange: true).Measure(json, type, type.Text).misfit;

    private (TypeShape Type, ShapeFit Fit) FindBest(JsonElement json, TypeShape type, string path)
    {
        var best = (Type: type, Fit: Measure(json, type, path));
        foreach (var former in shapes.FormersOf(type))
        {
            if (best.Fit.IsExact)
                break;
            var fit = Measure(json, former, path);
            var takesAnything = former.Kind is TypeKind.Any or TypeKind.Opaque;
            if (takesAnything ? best.Fit.IsOfAnotherType : fit.IsBetterThan(best.Fit))
                best = (former, fit);
        }
        return best;
    }

    private bool IsBetterThan(ShapeFit other)
    {
        if (misfit is not null || (IsOfAnotherType && matches == 0))
            return false;
        if (other.misfit is not null || matches > other.matches)
            return true;
        return matches == other.matches && (IsExact || lacking.IsProperSubsetOf(other.lacking));
    }

    private ShapeFit Measure(JsonElement json, TypeShape type, string path)
    {
        var fit = new ShapeFit(shapes, checksRange);
        var hasValue = type.IsNullable && json.ValueKind != JsonValueKind.Null;
        fit.AddAs(json, hasValue ? shapes[type.Element] : type, path);
        return fit;
    }

    private void Add(JsonElement json, string typeName, string path)
    {
        var type = shapes[typeName];
        if (type is { IsNullable: true, Formers.Count: 0 } && json.ValueKind != JsonValueKind.Null)
            type = shapes[type.Element];
        if (type.Formers.Count == 0)
        {
            AddAs(json, type, path);
            return;
        }
        var inner = FindBest(json, type, path).Fit;
        lacking.UnionWith(inner.lacking);
        matches += inner.matches;
        hasUnknown |= inner.hasUnknown;
        misfit ??= inner.misfit;
    }

    private void AddAs(JsonElement json, TypeShape type, string path)
    {
        if (!HasKindOf(json, type) || (checksRange && !IsInRange(json, type)))
        {
            misfit ??= path;
            return;
        }
        switch (json.ValueKind, type.Kind)
        {
            case (JsonValueKind.Object, TypeKind.Object):
                AddObject(json, type, path);
                break;
            case (JsonValueKind.Object, TypeKind.Dictionary):
                foreach (var entry in json.EnumerateObject())
                    Add(entry.Value, type.Element, path);
                break;
            case (JsonValueKind.Array, TypeKind.List):
                foreach (var element in json.EnumerateArray())
                    Add(element, type.Element, path);
                break;
        }
    }

    private void AddObject(JsonElement json, TypeShape declared, string path)
    {
        var type = declared;
        if (declared.DerivedNameOf(json) is { } name)
            type = declared.FindDerived(name) is { } derived ? shapes[derived.Type] : null;
        if (type is null or { Form: TypeShape.Abstract })
        {
            misfit ??= path;
            return;
        }
        var absent = type.Data.ToList();
        foreach (var part in json.EnumerateObject())
        {
            var member = type.Find(part.Name);
            hasUnknown |= member is null && part.Name != declared.Discriminator && !type.HasRemoved(part.Name);
            if (member is null || !absent.Remove(member))
                continue;
            matches++;
            Add(part.Value, member.Type, $"{path}.{member.Name}");
        }
        lacking.UnionWith(absent.Where(member => !member.IsOmissible).Select(member => $"{path}.{member.Name}"));
        if (absent.Exists(member => member.IsRequired))
            misfit ??= path;
    }

    private bool HasKindOf(JsonElement json, TypeShape type) => (json.ValueKind, type.Kind) switch
    {
        (JsonValueKind.Null, _) when checksRange && type.IsNeverNullByRule => false,
        (_, TypeKind.Any or TypeKind.Opaque) => true,
        (JsonValueKind.Null, _) => !type.IsNeverNull,
        (JsonValueKind.True or JsonValueKind.False, TypeKind.Boolean) => true,
        (JsonValueKind.Number, TypeKind.Number or TypeKind.Enum or TypeKind.Flags or TypeKind.Names) => true,
        (JsonValueKind.String, TypeKind.Number) => json.GetString() is "NaN" or "Infinity" or "-Infinity",
        (JsonValueKind.String, TypeKind.Text or TypeKind.Names) => true,
        (JsonValueKind.Array, TypeKind.List) => true,
        (JsonValueKind.Object, TypeKind.Object or TypeKind.Dictionary) => true,
        _ => false,
    };

    private bool IsInRange(JsonElement json, TypeShape type) => (json.ValueKind, type.Kind) switch
    {
        (JsonValueKind.Array, TypeKind.List) when type.Form is TypeShape.Set =>
            json.EnumerateArray().DistinctBy(element => element.GetRawText()).Count() == json.GetArrayLength(),
        (JsonValueKind.Object, TypeKind.Dictionary) =>
            json.EnumerateObject().All(entry => IsInRange(entry.Name, shapes[type.Key])),
        (JsonValueKind.String, _) or (JsonValueKind.Number, TypeKind.Number) => IsInRange(json.ToString(), type),
        _ => true,
    };

    private static bool IsInRange(string scalar, TypeShape type) => type.Kind switch
    {
        TypeKind.Number => NumberRanges.Holds(type.Form, scalar),
        TypeKind.Names => scalar.Split(',').All(name => type.Members.Any(one => Letters(one.Name) == Letters(name))),
        _ => true,
    };

    /// <summary>What is left of a name under any naming policy.</summary>
    private static string Letters(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();
}
