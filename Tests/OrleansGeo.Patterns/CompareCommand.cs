using System.Globalization;

namespace OrleansGeo.Patterns;

/// <summary><c>./geo compare</c>: runs the availability patterns, and prints what each one loses and costs.</summary>
public static class CompareCommand
{
    /// <summary>The seed of the figures in the documentation.</summary>
    public const ulong DefaultSeed = 1;

    private const int Failed = 1;
    private const int InvalidUsage = 2;

    /// <summary>Runs the command and returns its exit code.</summary>
    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter errors)
    {
        try
        {
            await RunAsync(Options.Parse(args), output);
            return 0;
        }
        catch (FormatException usage)
        {
            await errors.WriteLineAsync($"geo: {usage.Message}");
            return InvalidUsage;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            await errors.WriteLineAsync($"geo: the files cannot be written: {failure.Message}");
            return Failed;
        }
    }

    private static async Task RunAsync(Options options, TextWriter output)
    {
        if (options.ShowsStory)
        {
            await output.WriteAsync(Story.Run(options.Seed).ToMarkdown());
            return;
        }

        var folder = options.Folder is null ? null : Directory.CreateDirectory(options.Folder);
        var comparison = new Comparison(await Experiment.RunAsync(options.Patterns, options.Seed));
        var faults = string.Join(", ", Fault.Series.Select(static fault => fault.Title));
        await output.WriteLineAsync($"Seed {options.Seed}, {Experiment.Seconds} s of virtual time: {faults}.\n");
        await output.WriteLineAsync($"{comparison.ToTable().ToMarkdown()}\n{Comparison.Legend}");
        foreach (var (name, text) in folder is null ? [] : comparison.ToFiles())
        {
            await File.WriteAllTextAsync(Path.Combine(folder!.FullName, name), text);
        }
    }

    private sealed record Options(ulong Seed, ImmutableArray<Pattern> Patterns, string? Folder = null, bool ShowsStory = false)
    {
        public static Options Parse(string[] args)
        {
            var options = new Options(DefaultSeed, Pattern.All());
            var words = new Queue<string>(args.SelectMany(static arg => arg.StartsWith("--") ? arg.Split('=', 2) : [arg]));
            while (words.TryDequeue(out var word))
            {
                options = word switch
                {
                    "--story" => options with { ShowsStory = true },
                    "--seed" => options with { Seed = ParseSeed(Value(word)) },
                    "--only" => options with { Patterns = [.. Value(word).Split(',').Distinct().Select(Find)] },
                    "--out" => options with { Folder = Value(word) },
                    _ => throw new FormatException($"'compare' has no option '{word}'; './geo compare --help' lists them."),
                };
            }

            return options.ShowsStory && (options.Folder is not null || options.Patterns.Length < Pattern.All().Length)
                ? throw new FormatException("--story cannot be combined with --only or --out.")
                : options;

            string Value(string option) => words.TryDequeue(out var value) && value.Length > 0 && !value.StartsWith("--")
                ? value
                : throw new FormatException($"{option} needs a value.");
        }

        private static ulong ParseSeed(string text) => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seed)
            ? seed
            : throw new FormatException($"--seed must be a whole number that is not negative, not '{text}'.");

        private static Pattern Find(string name) => Pattern.All().FirstOrDefault(pattern => pattern.Name == name)
            ?? throw new FormatException(
                $"the pattern '{name}' does not exist; the patterns are {string.Join(", ", Pattern.All().Select(known => known.Name))}.");
    }
}
