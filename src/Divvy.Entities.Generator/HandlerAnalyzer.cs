using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Checks the methods that <c>Then</c> and <c>OnFailure</c> name. It is an analyzer, because those calls
/// follow generated methods, which a generator does not see.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class HandlerAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor invalidHandler =
        EntityRules.Rule("DIVVY007", "The method cannot handle this outcome", "The handler {0}");

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(invalidHandler);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(Check, OperationKind.Invocation);
    }

    private static void Check(OperationAnalysisContext context)
    {
        var call = (IInvocationOperation)context.Operation;
        if (!NamesHandlers(call))
            return;
        var failure = context.Compilation.GetTypeByMetadataName($"{EntityClass.Library}.FinalFailure")!;
        var arguments = FindChosenMethod(call) is { } chosen ? chosen.Parameters.Skip(1).Select(one => one.Type) : null;
        foreach (var argument in call.Arguments.Where(one => one.ArgumentKind == ArgumentKind.Explicit))
        {
            var outcome = argument.Parameter!.Name == "onResult" ? ResultOf(call) : failure;
            List<ITypeSymbol> offered = [.. new[] { outcome }.OfType<ITypeSymbol>(), .. arguments ?? []];
            var isComplete = arguments is not null;
            if (ProblemOf(argument.Value, offered, isComplete, context.Compilation) is { } problem)
                context.ReportDiagnostic(Diagnostic.Create(invalidHandler, argument.Syntax.GetLocation(), problem));
        }
    }

    private static bool NamesHandlers(IInvocationOperation call) => call.TargetMethod.Name is "Then" or "OnFailure"
        && EntityClass.Is(call.TargetMethod.ContainingType, EntityClass.Library, "PendingEffect", "EntitySender");

    /// <summary>Null: the effect has no result.</summary>
    private static ITypeSymbol? ResultOf(IInvocationOperation call) =>
        call.TargetMethod.ContainingType.TypeArguments[0] is var result
        && result is not INamedTypeSymbol { Name: "ValueTuple", Arity: 0 }
            ? result
            : null;

    /// <summary>The generated method of the effect or message; null: it is in another statement.</summary>
    private static IMethodSymbol? FindChosenMethod(IInvocationOperation call)
    {
        var next = call.TargetMethod.ContainingType.Name == "EntitySender" ? call.Parent?.Parent : call.Instance;
        if (next is not IInvocationOperation other)
            return null;
        if (NamesHandlers(other))
            return FindChosenMethod(other);
        var holder = other.TargetMethod.ContainingType.Name;
        var isGenerated = holder.EndsWith("EntityExtensions", StringComparison.Ordinal)
            || holder.EndsWith("EffectExtensions", StringComparison.Ordinal);
        return isGenerated ? other.TargetMethod : null;
    }

    /// <param name="value">The expression that names the handler.</param>
    /// <param name="offered">The types of the arguments that it can get.</param>
    /// <param name="isComplete">False: more arguments can follow.</param>
    /// <param name="compilation">The compilation.</param>
    private static string? ProblemOf(
        IOperation value, List<ITypeSymbol> offered, bool isComplete, Compilation compilation)
    {
        while (value is IConversionOperation conversion)
            value = conversion.Operand;
        var target = (value as IDelegateCreationOperation)?.Target ?? value;
        if (target is IAnonymousFunctionOperation)
            return "cannot be a lambda, because it runs in a later turn: name a public method of this entity";
        // A delegate in a variable is checked when the turn runs.
        if (target is not IMethodReferenceOperation { Method: var method } reference)
            return null;
        if (reference.Instance is not IInstanceReferenceOperation
            || method.DeclaredAccessibility != Accessibility.Public || EntityClass.IsReadOnly(method))
            return $"'{method.Name}' must be a public method of this entity that is not [ReadOnly]";
        foreach (var (parameter, index) in EntityClass.ArgumentsOf(method).Select((one, index) => (one, index)))
        {
            if (index >= offered.Count && isComplete && !parameter.IsOptional)
                return $"'{method.Name}' takes '{parameter.Name}', but gets only ({string.Join(", ", offered)})";
            if (index < offered.Count && !Fits(offered[index], parameter.Type, compilation))
                return $"'{method.Name}' takes {parameter.Type} as '{parameter.Name}', but gets {offered[index]}";
        }

        return null;
    }

    /// <summary>The value is serialized on its way, so a base class or an interface would not be read as it was
    /// written.</summary>
    private static bool Fits(ITypeSymbol given, ITypeSymbol taken, Compilation compilation)
    {
        var conversion = compilation.ClassifyConversion(given, taken);
        return conversion.IsIdentity || conversion is { IsImplicit: true, IsNullable: true };
    }
}
