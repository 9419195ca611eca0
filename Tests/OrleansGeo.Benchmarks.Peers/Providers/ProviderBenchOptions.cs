using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Providers;

/// <summary>The options of <c>bench orleans</c>.</summary>
internal sealed record ProviderBenchOptions
{
    public const string Command = "orleans";
    public const string OrleansGeo = "orleansgeo";
    public const string AdoNet = "adonet";
    public const string Ticks = "ticks";
    public const string Events = "events";
    public const string Activations = "activations";
    public const string Writes = "writes";
    public const string Million = "million";

    private const string Usage = """
        usage: bench orleans [options]
          one Orleans application on the providers of OrleansGeo, and on Orleans' AdoNet providers with PostgreSQL
          --scale X            multiplies the sizes, 0.001 to 100 (1): 20,000 ticks and activations, 50,000 events and writes
          --only A,B           systems: orleansgeo, adonet (both)
                               workloads: ticks, events, activations, writes (these four), and million: the idle silo with one
                               million reminders that are not due, for 310 s; only a scale below 1 changes it
          --nodes N            the store of OrleansGeo: 3 silos, or 1 for the node of "geo-silo dev" (3)
          --dir DIR            where the servers keep their data; it is deleted at the end (artifacts/bench)
        The exit code is 1 if a call fails, if a tick or an event is missing, or if a tick comes twice.
        """;

    private static readonly ImmutableArray<string> s_systems = [OrleansGeo, AdoNet];
    private static readonly ImmutableArray<string> s_usualWorkloads = [Ticks, Events, Activations, Writes];

    public double Scale { get; private init; } = 1;

    public ImmutableArray<string> Systems { get; private init; } = s_systems;

    public ImmutableArray<string> Workloads { get; private init; } = s_usualWorkloads;

    public int Nodes { get; private init; } = 3;

    public string? Dir { get; private init; }

    /// <summary>Parses the arguments, which begin with the command. Returns null and writes the usage if they are invalid.</summary>
    public static ProviderBenchOptions? Parse(string[] args, TextWriter error)
    {
        ProviderBenchOptions? options = new();
        for (var i = 1; options is not null && i < args.Length; i += 2)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            options = options.With(args[i], value, double.TryParse(value, CultureInfo.InvariantCulture, out var number) ? number : 0);
            if (options is null)
            {
                error.WriteLine(args[i] is "--help" or "-h" ? Usage : $"'{args[i]} {value}' is not valid here.\n{Usage}");
            }
        }

        return options;
    }

    /// <summary>Returns a size at this scale.</summary>
    public int Scaled(int size) => (int)Math.Round(size * Scale);

    /// <summary>Returns a size that shrinks with a scale below 1, but never grows.</summary>
    public int Reduced(int size) => Math.Min(size, Scaled(size));

    private ProviderBenchOptions? With(string option, string value, double number) => (option, number) switch
    {
        ("--scale", >= 0.001 and <= 100) => this with { Scale = number },
        ("--nodes", 1 or 3) => this with { Nodes = (int)number },
        ("--only", _) => WithOnly(value.Split(',')),
        ("--dir", _) when value.Length > 0 => this with { Dir = value },
        _ => null,
    };

    private ProviderBenchOptions? WithOnly(string[] words)
    {
        ImmutableArray<string> systems = [.. s_systems.Intersect(words, StringComparer.Ordinal)];
        ImmutableArray<string> workloads = [.. s_usualWorkloads.Add(Million).Intersect(words, StringComparer.Ordinal)];
        return words.Except(systems.Concat(workloads), StringComparer.Ordinal).Any() ? null : this with
        {
            Systems = systems.IsEmpty ? Systems : systems,
            Workloads = workloads.IsEmpty ? Workloads : workloads,
        };
    }
}
