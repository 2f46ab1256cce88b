namespace Divvy.Client.Storage;

/// <summary>Names a referenced assembly that declares stored types or methods. Only generated code uses it.</summary>
/// <param name="name">The simple name of that assembly.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
public sealed class StoringAssemblyAttribute(string name) : Attribute
{
    internal string Name => name;
}
