using System.Text;

namespace Divvy.Client.Tests.Calls.Json;

/// <summary>Writes the source of random types, each with an expression that makes a value of it.</summary>
internal sealed class TypeGenerator(Random random)
{
    private const string Shared = """
        using System; using System.Linq; using System.Collections.Generic; using System.Collections.Immutable;
        using System.Collections.ObjectModel; using System.Collections.Concurrent; using System.Text.Json.Serialization;
        using Grid = int[,];
        public enum Color { Red, Green = 5 }
        public class Animal { public int Legs { get; set; } }
        public class Dog : Animal { public string Name { get; set; } }
        public interface IPet { } public record Cat(int Lives) : IPet;
        [JsonDerivedType(typeof(Circle))] public abstract record Figure; public record Circle(double Radius) : Figure;
        public class Bag : List<int> { public string Label { get; set; } }
        public class Doubler(int x) { public int X { get; } = x * 2; }
        public class Loop { public Loop Next; public static Loop Make() { var a = new Loop(); a.Next = a; return a; } }

        """;

    private static readonly (string Type, string Value)[] Scalars =
    [
        ("int", "42"), ("long", "long.MinValue"), ("ulong", "ulong.MaxValue"), ("string", "\"ä\\\"😀\""), ("bool", "true"),
        ("double", "double.NaN"), ("double", "0.1"), ("float", "float.NegativeInfinity"), ("decimal", "1.50m"),
        ("char", "'x'"), ("Color", "Color.Green"), ("Color", "(Color)9"), ("int?", "7"), ("Color?", "(Color?)null"),
        ("Guid", "new Guid(1, 2, 3, new byte[8])"), ("TimeSpan", "TimeSpan.FromTicks(-3)"), ("byte[]", "new byte[] { 1 }"),
        ("DateTimeOffset", "DateTimeOffset.UnixEpoch"), ("DateOnly", "new DateOnly(2020, 2, 29)"),
        ("Figure", "new Circle(2)"), ("Dog", "new Dog { Legs = 3, Name = \"Rex\" }"), ("(int A, long B)?", "(1, 2L)"),
        ("Stack<int>", "new Stack<int>(new[] { 1, 2, 3 })"), ("SortedSet<int>", "new SortedSet<int> { 2, 1 }"),
    ];

    private static readonly (string Type, string Value)[] Lossy =
    [
        ("Animal", "new Dog { Name = \"Rex\" }"), ("IPet", "new Cat(9)"), ("object", "5"), ("Func<int>", "() => 1"),
        ("Grid", "new int[1, 1]"), ("Bag", "new Bag { Label = \"x\" }"), ("Doubler", "new Doubler(3)"),
        ("Loop", "Loop.Make()"), ("Random", "new Random(1)"), ("ImmutableStack<int>", "ImmutableStack.Create(1, 2)"),
        ("HashSet<string>", "new HashSet<string>(StringComparer.OrdinalIgnoreCase) { \"a\" }"),
        ("IReadOnlyDictionary<string, int>", "new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { [\"a\"] = 1 }.AsReadOnly()"),
        ("IReadOnlySet<string>", "new HashSet<string>(StringComparer.OrdinalIgnoreCase) { \"a\" }.AsReadOnly()"),
        ("ConcurrentBag<int>", "new ConcurrentBag<int> { 1 }"), ("List<int>", "new Bag { Label = \"x\" }"),
        ("System.Numerics.BigInteger", "new System.Numerics.BigInteger(5)"),
    ];

    /// <summary>T stands for the element's type and V for its value.</summary>
    private static readonly (string Type, string Value)[] Containers =
    [
        ("T[]", "(T[])[V]"), ("List<T>", "new List<T> { V, V }"), ("IReadOnlyList<T>", "new List<T> { V }"),
        ("IReadOnlySet<T>", "new HashSet<T> { V }"), ("ReadOnlyCollection<T>", "new List<T> { V }.AsReadOnly()"),
        ("HashSet<T>", "new HashSet<T> { V }"), ("Queue<T>", "new Queue<T>((T[])[V])"),
        ("Dictionary<string, T>", "new Dictionary<string, T> { [\"Key\"] = V }"),
        ("ConcurrentDictionary<int, T>", "new ConcurrentDictionary<int, T> { [1] = V }"),
        ("ImmutableArray<T>", "ImmutableArray.Create<T>((T[])[V])"), ("(T A, int B)", "new ValueTuple<T, int>(V, 1)"),
        ("Tuple<T, int>", "new Tuple<T, int>(V, 1)"), ("KeyValuePair<int, T>", "new KeyValuePair<int, T>(1, V)"),
    ];

    /// <summary>A declaration, and what a constructor assigns to. N stands for the member's name.</summary>
    private static readonly (string Declaration, string Target)[] Members =
    [
        ("public T N { get; set; }", "N"), ("public T N { get; init; }", "N"), ("public T N { get; private set; }", "N"),
        ("public T N { get; }", "N"), ("public T N;", "N"), ("public readonly T N;", "N"), ("internal T N { get; set; }", "N"),
        ("private T _N;", "_N"), ("private readonly T _N; public T N => _N;", "_N"), ("public T N { private get; set; }", "N"),
        ("private T _N; public T N { get { return _N; } set { _N = value; } }", "_N"),
        ("private T _N; public object N => new[] { _N }.Length;", "_N"),
        ("private T _N; public T N { get => new[] { _N }[0]; set => _N = value; }", "_N"),
    ];

    private readonly StringBuilder source = new(Shared);
    private int types;

    public string Source => source.ToString();

    /// <summary>Declares a type with a static method <c>Make</c>. <paramref name="isLossy"/>: it holds something that
    /// may be rejected.</summary>
    public string Next(out bool isLossy)
    {
        isLossy = false;
        return Declare(2, ref isLossy).Type;
    }

    private (string Type, string Value) Shape(int depth, ref bool isLossy)
    {
        var dice = random.Next(100);
        if (dice < 7)
        {
            isLossy = true;
            return Pick(Lossy);
        }

        if (depth == 0 || dice < 55)
            return Pick(Scalars);
        if (dice >= 80)
            return Declare(depth - 1, ref isLossy);
        var (container, element) = (Pick(Containers), Shape(depth - 1, ref isLossy));
        return (Fill(container.Type, element.Type, ""), Fill(container.Value, element.Type, element.Value));
    }

    private (string Type, string Value) Declare(int depth, ref bool isLossy)
    {
        var name = $"Type{++types}";
        List<(string Name, string Type, string Value)> members = [];
        for (var count = random.Next(1, 4); members.Count < count;)
        {
            var (type, value) = Shape(depth, ref isLossy);
            members.Add(($"Member{members.Count}", type, value));
        }

        var make = $"public static {name} Make() => new {name}({string.Join(", ", members.Select(one => one.Value))});";
        var kind = Pick(["class", "sealed class", "struct", "record", "record struct"]);
        var prefix = Pick(["member", "other"]);
        var parameters = string.Join(", ", members.Select((one, i) => $"{one.Type} {prefix}{i}"));
        if (random.Next(4) == 0)
        {
            // A positional record, or a primary constructor whose parameters are captured.
            var uses = string.Join(", ", members.Select((_, i) => $"{prefix}{i}"));
            source.AppendLine($"public {kind} {name}({parameters.Replace("member", "Member").Replace("other", "Member")})"
                + $" {{ public object[] Use() => [{uses.Replace("member", "Member").Replace("other", "Member")}]; {make} }}");
            return (name, $"{name}.Make()");
        }

        var styles = members.Select(_ => Pick(Members)).ToList();
        var declarations = members.Select((one, i) => Fill(styles[i].Declaration, one.Type, "").Replace("N ", one.Name + " ")
            .Replace("N;", one.Name + ";").Replace("_N", "_" + one.Name));
        var assignments = members.Select((one, i) => $"{styles[i].Target.Replace("N", one.Name)} = {prefix}{i};");
        var isDerived = kind.EndsWith("class", StringComparison.Ordinal) && random.Next(3) == 0;
        if (isDerived)
            source.AppendLine($"public class Base{name} {{ private int count; public int Id {{ get; protected set; }} protected void Count() => Id = ++count; }}");
        source.AppendLine($"public {kind} {name}{(isDerived ? $" : Base{name}" : "")} {{ {string.Join(' ', declarations)}"
            + $" {Pick(["public", "private"])} {name}({parameters}) {{ {string.Join(' ', assignments)} {(isDerived ? "Count();" : "")} }}"
            + $" {Pick(["", $"public {name}() {{ }}"])} {make} }}");
        return (name, $"{name}.Make()");
    }

    private static string Fill(string pattern, string type, string value) =>
        System.Text.RegularExpressions.Regex.Replace(pattern, @"\b[TV]\b", match => match.Value == "T" ? type : value);

    private T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];
}
