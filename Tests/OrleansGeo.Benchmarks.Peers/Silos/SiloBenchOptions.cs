using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Silos;

/// <summary>The options of the benchmarks that run a <see cref="SiloCluster"/>.</summary>
internal sealed record SiloBenchOptions(string Name)
{
    public const string Soak = "soak";
    public const string CatchUp = "catch-up";

    private const string Usage = """
        usage: bench soak [options]
          puts, deletes, gets, scans and counts on three silos for a long time; one silo is killed and replaced on the way
          --seconds N          length of the run after the rows are loaded, at least 30 (1800)
          --data-mb N          size of the rows, in millions of bytes (10000); the disk needs five times as much
          --clients N          closed-loop clients (32)
          --plot FILE          where to write the plot as SVG (soak.svg)
        usage: bench catch-up [options]
          one row is written again and again while a silo is down; measures how that silo catches up
          --writes N           writes of 100 kB (6000)
          --seconds N          how long to wait for the silo (150)
        options of both:
          --memory-mb N        memory of each silo in MiB, half of which is its heap (soak 2048, catch-up 3072)
          --silo FILE          OrleansGeo.Silo.dll of another build, to compare with it
          --dir DIR            where the silos keep their data; it is deleted at the end (artifacts/bench)
        """;

    public int Seconds { get; private init; } = Name == Soak ? 1800 : 150;

    public int MemoryMb { get; private init; } = Name == Soak ? 2048 : 3072;

    public int DataMb { get; private init; } = 10_000;

    public int Clients { get; private init; } = 32;

    public int Writes { get; private init; } = 6_000;

    public string Plot { get; private init; } = "soak.svg";

    public string? Silo { get; private init; }

    public string? Dir { get; private init; }

    /// <summary>Parses the arguments, which begin with the name. Returns null and writes the usage if they are invalid.</summary>
    public static SiloBenchOptions? Parse(string[] args, TextWriter error)
    {
        SiloBenchOptions? options = new(args[0]);
        for (var i = 1; options is not null && i < args.Length; i += 2)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            options = options.With(args[i], value, int.TryParse(value, CultureInfo.InvariantCulture, out var number) ? number : 0);
            if (options is null)
            {
                error.WriteLine(args[i] is "--help" or "-h" ? Usage : $"'{args[i]} {value}' is not valid here.\n{Usage}");
            }
        }

        return options;
    }

    private SiloBenchOptions? With(string option, string value, int number) => (Name, option, number) switch
    {
        (Soak, "--seconds", >= 30) or (CatchUp, "--seconds", > 0) => this with { Seconds = number },
        (Soak, "--data-mb", > 0 and <= 1_000_000) => this with { DataMb = number },
        (Soak, "--clients", > 0 and <= 1_000) => this with { Clients = number },
        (Soak, "--plot", _) when value.Length > 0 && Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(value))) =>
            this with { Plot = value },
        (CatchUp, "--writes", >= 100) => this with { Writes = number },
        (_, "--memory-mb", >= 512) => this with { MemoryMb = number },
        (_, "--silo", _) when File.Exists(value) => this with { Silo = Path.GetFullPath(value) },
        (_, "--dir", _) when value.Length > 0 => this with { Dir = value },
        _ => null,
    };
}
