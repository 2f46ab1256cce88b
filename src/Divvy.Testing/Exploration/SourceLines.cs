using System.Diagnostics;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;

namespace Divvy.Testing;

/// <summary>Finds code in the debug symbols. Each result has the form of a stack trace, which test runners turn into a
/// link, and is empty without symbols.</summary>
internal static class SourceLines
{
    /// <summary>The first statement of a method.</summary>
    public static string Of(MethodBase? method)
    {
        if (method?.GetCustomAttribute<StateMachineAttribute>()?.StateMachineType is { } machine)
            method = machine.GetMethod("MoveNext", BindingFlags.Instance | BindingFlags.NonPublic);
        if (method?.Module.Assembly.Location is not { Length: > 0 } path)
            return "";
        try
        {
            return Read(path, MetadataTokens.MethodDefinitionHandle(method.MetadataToken));
        }
        catch (Exception failure) when (failure is IOException or BadImageFormatException)
        {
            return "";
        }
    }

    /// <summary>The innermost line of the application that an exception has passed.</summary>
    public static string Of(Exception thrown, Func<Assembly, bool> isApplication)
    {
        var frame = Array.Find(
            new StackTrace(thrown, fNeedFileInfo: true).GetFrames(),
            one => one.GetFileName()?.EndsWith(".g.cs", StringComparison.Ordinal) == false
                && one.GetMethod() is { } code
                && isApplication(code.Module.Assembly));
        return frame is null ? "" : Format(frame.GetFileName(), frame.GetFileLineNumber());
    }

    private static string Read(string path, MethodDefinitionHandle method)
    {
        using var image = new PEReader(File.OpenRead(path));
        if (!image.TryOpenAssociatedPortablePdb(path, OpenIfExists, out var found, out _))
            return "";
        using var symbols = found!;
        var reader = symbols.GetMetadataReader();
        return reader.GetMethodDebugInformation(method).GetSequencePoints()
            .Where(point => !point.IsHidden)
            .Select(point => Format(reader.GetString(reader.GetDocument(point.Document).Name), point.StartLine))
            .FirstOrDefault("");
    }

    private static FileStream? OpenIfExists(string path) => File.Exists(path) ? File.OpenRead(path) : null;

    private static string Format(string? file, int line) => $"  in {file}:line {line}";
}
