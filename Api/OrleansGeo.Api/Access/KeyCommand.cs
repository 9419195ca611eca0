using System.CommandLine;
using OrleansGeo.Security;

namespace OrleansGeo.Api.Access;

/// <summary>The command that creates an API key, for all programs with a REST interface.</summary>
internal static class KeyCommand
{
    private const int Refused = 2;

    /// <summary>Creates the command with its options.</summary>
    public static Command Make()
    {
        var name = new Option<string>("--name") { Description = "name of the key: letters, digits, '-' and '_'", Required = true };
        var grants = new Option<string[]>("--grant")
        {
            Description = $"right of the key: {Grant.Forms}; each right includes those before it. Can be given several times",
            Required = true,
        };
        var limits = new Option<string[]>("--limit")
        {
            Description = $"limit of the key on each node: {KeyLimits.Forms}. Can be given several times",
        };
        var expires = new Option<string?>("--expires")
        {
            Description = $"when the key ends: {KeyExpiry.Forms}. By default it never does",
        };
        var file = new Option<string?>("--api-keys")
        {
            Description = "key file to add the key to; created if it does not exist. By default the line for the file is printed",
        };
        var command = new Command("key", "creates an API key and prints it once: hosts store only its hash")
        {
            name, grants, limits, expires, file,
        };
        command.SetAction(parsed => Run(
            parsed.GetValue(name)!, parsed.GetValue(grants)!, parsed.GetValue(file), Console.Out, Console.Error, parsed.GetValue(limits),
            parsed.GetValue(expires)));
        return command;
    }

    /// <summary>Creates a key.</summary>
    public static int Run(
        string name, IReadOnlyList<string> grantTexts, string? file, TextWriter output, TextWriter errors,
        IReadOnlyList<string>? limitTexts = null, string? expires = null)
    {
        try
        {
            var (key, text) = New(name, grantTexts, limitTexts ?? [], expires is null ? null : EndOf(expires));
            if (file is null)
            {
                output.WriteLine($"key:  {text}");
                output.WriteLine($"line: {key}");
                return 0;
            }

            ApiKeyFile.Add(file, key);
            output.WriteLine(text);
            return 0;
        }
        catch (UnusableFileException refused)
        {
            errors.WriteLine($"key: {refused.Message}");
            return Refused;
        }
    }

    private static DateTimeOffset EndOf(string expires)
    {
        var now = TimeProvider.System.GetUtcNow();
        var end = KeyExpiry.Parse(expires, now)
            ?? throw new UnusableFileException($"--expires {expires} is invalid; it must be {KeyExpiry.Forms}.");
        if (end <= now)
        {
            throw new UnusableFileException($"--expires {expires} is not in the future.");
        }

        return end;
    }

    private static (ApiKey Key, string Text) New(
        string name, IReadOnlyList<string> grantTexts, IReadOnlyList<string> limitTexts, DateTimeOffset? expires)
    {
        if (!ApiKey.IsName(name))
        {
            throw new UnusableFileException($"--name {name} is invalid; it must be 1 to 63 letters, digits, '-' and '_'.");
        }

        var grants = new List<Grant>();
        foreach (var text in grantTexts.SelectMany(static texts => texts.Split(',')))
        {
            if (!Grant.TryParse(text, out var grant))
            {
                throw new UnusableFileException($"--grant {text} is invalid; it must be {Grant.Forms}.");
            }

            grants.Add(grant);
        }

        var limits = KeyLimits.None;
        foreach (var text in limitTexts)
        {
            limits = limits.With(text)
                ?? throw new UnusableFileException($"--limit {text} is invalid or repeated; it must be {KeyLimits.Forms}.");
        }

        return ApiKey.New(name, grants, limits, expires);
    }
}
