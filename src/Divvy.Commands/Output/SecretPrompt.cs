using System.Text;

namespace Divvy.Commands.Output;

/// <summary>Reads a line without showing it.</summary>
internal static class SecretPrompt
{
    public static string? Read(string prompt)
    {
        if (Console.IsInputRedirected)
            return new StreamReader(Console.OpenStandardInput()).ReadLine();
        Console.Error.Write(prompt);
        var typed = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace)
                typed.Length = Math.Max(0, typed.Length - 1);
            else if (!char.IsControl(key.KeyChar))
                typed.Append(key.KeyChar);
        }
        Console.Error.WriteLine();
        return typed.ToString();
    }
}
