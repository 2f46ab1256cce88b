using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Divvy.Tidy.Tests;

/// <summary>Every logger is wrapped with <c>Escaped()</c> where it enters Divvy's code, so that no log message can carry a
/// user's line breaks or terminal escapes. A logger enters from a factory, from a container, or as a parameter that a
/// container or a user can supply.</summary>
public sealed class LoggerTests
{
    [Fact]
    public void ShippedCode_EveryLogger_IsEscapedWhereItEnters()
    {
        var raw =
            from file in Repository.Sources.Where(file => file.IsShipped)
            from node in RawLoggers(file.Syntax)
            select $"{file.Path}:{node.GetLocation().GetLineSpan().StartLinePosition.Line + 1}: {node}";
        raw.ShouldBeEmpty("call Escaped() on these loggers (eng/Logging)");
    }

    [Fact]
    public void Components_TakeNoLoggers() =>
        Repository.Files("*.razor").Where(path => File.ReadAllText(Path.Combine(Repository.Root, path)).Contains("ILogger")).ShouldBeEmpty();

    [Theory]
    [InlineData("class A { object log = loggers.CreateLogger<A>(); }", 1)]
    [InlineData("class A { object log = loggers?.CreateLogger(\"a\"); }", 1)]
    [InlineData("class A { object log = loggers?.CreateLogger<A>().Escaped(); }", 0)]
    [InlineData("class A { object log = services.GetRequiredService<ILogger<A>>(); }", 1)]
    [InlineData("class A { object log = services.GetService(typeof(ILogger<A>)); }", 1)]
    [InlineData("class A { object log = services.GetService<ILogger<A>>()?.Escaped(); }", 0)]
    [InlineData("class A { void B() => app.Logger.C(); }", 1)]
    [InlineData("class A(ILogger<A> log) { void B() => log.C(); }", 1)]
    [InlineData("class A(ILogger<A> log) { ILogger log = log.Escaped(); void B() => log.C(); }", 0)]
    [InlineData("class A { A(ILogger<A>? log) { this.log = log?.Escaped(); log.C(); } }", 1)]
    [InlineData("public class A { public A(ILogger log) => this.log = log; }", 1)]
    [InlineData("public class A { public ILogger Log { get; init; } }", 1)]
    [InlineData("internal class A { public A(ILogger log) => this.log = log; }", 0)]
    public void RawLoggers_InAnExample_AreFound(string code, int count) =>
        RawLoggers(CSharpSyntaxTree.ParseText(code).GetRoot()).Count().ShouldBe(count);

    private static IEnumerable<SyntaxNode> RawLoggers(SyntaxNode root) =>
        root.DescendantNodes().SelectMany(EnteringLoggers).Where(logger => !IsEscaped(logger));

    private static IEnumerable<SyntaxNode> EnteringLoggers(SyntaxNode node) => node switch
    {
        InvocationExpressionSyntax call when ObtainsLogger(call) && !IsInLoggerFactory(call) => [call],
        MemberAccessExpressionSyntax access when access.ToString() is "app.Logger" or "application.Logger" or "callers.Logger" => [access],
        ParameterSyntax parameter when IsSuppliedFromOutside(parameter.Type, parameter) => UsesOf(parameter),
        PropertyDeclarationSyntax property when IsLogger(property.Type) && IsPublic(property) => [property],
        _ => [],
    };

    private static bool ObtainsLogger(InvocationExpressionSyntax call)
    {
        var method = call.Expression switch
        {
            MemberAccessExpressionSyntax access => access.Name,
            MemberBindingExpressionSyntax binding => binding.Name,
            _ => null,
        };
        var name = method?.Identifier.Text ?? "";
        var isLookup = name.StartsWith("Get", StringComparison.Ordinal) && name.Contains("Service");
        return name == "CreateLogger"
            || (isLookup && method!.DescendantNodes().Concat(call.ArgumentList.DescendantNodes()).OfType<TypeSyntax>().Any(IsLogger));
    }

    /// <summary>A factory or provider only passes loggers on. Whoever asks it for one escapes that.</summary>
    private static bool IsInLoggerFactory(SyntaxNode node) =>
        node.Ancestors().OfType<TypeDeclarationSyntax>().SelectMany(type => type.BaseList?.Types ?? [])
            .Any(parent => parent.ToString() is "ILoggerFactory" or "ILoggerProvider");

    /// <summary>A container supplies only <c>ILogger&lt;T&gt;</c>.</summary>
    private static bool IsSuppliedFromOutside(TypeSyntax? type, SyntaxNode node) =>
        IsLogger(type) && (type!.ToString().Contains('<') || IsPublic(node));

    private static bool IsLogger(TypeSyntax? type) => type?.ToString().Split('<', '?')[0].Split('.')[^1] == "ILogger";

    private static bool IsPublic(SyntaxNode node) =>
        node.AncestorsAndSelf().OfType<MemberDeclarationSyntax>().Where(member => member is not BaseNamespaceDeclarationSyntax)
            .All(member => member.Modifiers.Any(SyntaxKind.PublicKeyword) || member.Modifiers.Any(SyntaxKind.ProtectedKeyword));

    private static IEnumerable<SyntaxNode> UsesOf(ParameterSyntax parameter)
    {
        var name = parameter.Identifier.Text;
        var scope = parameter.Parent!.Parent!;
        // A field with the name of a primary constructor's parameter hides it from the rest of the type.
        var field = (scope as TypeDeclarationSyntax)?.Members.OfType<FieldDeclarationSyntax>()
            .FirstOrDefault(member => member.Declaration.Variables.Any(variable => variable.Identifier.Text == name));
        return from use in (field ?? scope).DescendantNodes().OfType<IdentifierNameSyntax>()
               where use.Identifier.Text == name && use.Parent is not NameColonSyntax
               where use.Parent is not MemberAccessExpressionSyntax access || access.Name != use
               select use;
    }

    private static bool IsEscaped(SyntaxNode logger) => logger.Parent switch
    {
        MemberAccessExpressionSyntax access => access.Name.Identifier.Text == "Escaped",
        ConditionalAccessExpressionSyntax access => access.WhenNotNull.ToString() == ".Escaped()",
        _ => false,
    };
}
