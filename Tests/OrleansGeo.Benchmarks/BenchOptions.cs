using System.Globalization;

namespace OrleansGeo.Benchmarks;

/// <summary>The options of the command line.</summary>
internal sealed record BenchOptions
{
    private const string Usage = """
        usage: bench kv|bank|idle|scale|feeds|backup|aged|steady|flood [options]
          kv     durable replicated puts/s and strong gets/s, three nodes, through the gateway and through REST
          bank   transactions: transfers between accounts, one-row transactions beside puts, all clients on one account
          backup the speed of backup, verify and restore of 1 GiB (--rows, --value-bytes), and the latency of puts beside a backup
          idle   the cost of unused ranges
          scale  puts, gets, takeover and start with many ranges, and with more data than the caches hold
          feeds  puts while readers follow the change feed of the table
          aged   counts of a large table beside puts, and the first row of a queue
          steady bytes on disk for a row and a write, garbage collection under overwrites, and one row with a large history
          flood  puts of one caller while another sends many of the largest requests
          --seconds N          length of each measurement after the warm-up (5; idle: 10)
          --warmup N           seconds before it (2)
          --clients A,B,...    closed-loop clients (1,64,1000); flood: its requests at a time (64)
          --rate N             feeds, backup, aged: puts a second of the load with a fixed rate (1000); flood: 200
          --rounds N           feeds, backup: how often each case is measured (5)
          --ranges A,B,...     kv: ranges of the table, one run each (64,1); idle: how many (10000);
                               scale: one line each (10,1000,10000)
          --table WORD         idle: regional, or global with two more nodes in regions of their own (regional)
          --rows N             kv: rows of the table (100000); scale: 20000; aged: 1000000; flood: 300000
          --large-rows N       scale: rows in the last line, or 0 to leave it out (640000)
          --value-bytes N      scale: bytes of a value (1000)
          --cache-mb N         cache of a node for uncompressed data (64)
          --only WORD          kv: gateway or rest, put or get; bank: put, one-row, transfer or hot;
                               backup: speed, put or restore; steady: bytes, overwrites or history;
                               flood: count, page, read, feed, open, batch, transaction or large
          --metrics on|off     whether the nodes' metrics are listened to, as on every node with a /metrics page (on)
          --keep-versions N    seconds for which old versions are kept, so that they are collected meanwhile (25 hours)
          --dir DIR            where the nodes keep their data; emptied folders are deleted at the end (artifacts/bench)
        """;

    public required string Name { get; init; }

    public int Seconds { get; init; } = 5;

    public int WarmupSeconds { get; init; } = 2;

    public ImmutableArray<int> Clients { get; init; } = [1, 64, 1000];

    public ImmutableArray<int> Ranges { get; init; } = [64, 1];

    public int Rate { get; init; } = 1_000;

    public int Rounds { get; init; } = 5;

    public int Rows { get; init; } = 100_000;

    public int LargeRows { get; init; } = 640_000;

    public int ValueBytes { get; init; } = 1_000;

    public int CacheMegabytes { get; init; } = 64;

    public string? Only { get; init; }

    public bool IsGlobal { get; init; }

    public bool Metrics { get; init; } = true;

    public int? KeepVersionsSeconds { get; init; }

    public string? Folder { get; init; }

    /// <summary>Parses the arguments. Returns null and writes the reason to <paramref name="error"/> if they are invalid.</summary>
    public static BenchOptions? Parse(string[] args, TextWriter error)
    {
        var options = args.Length == 0 || args[0] == "kv" ? new BenchOptions { Name = "kv" }
            : args[0] == "aged" ? new BenchOptions { Name = "aged", Rows = 1_000_000 }
            : args[0] == "backup" ? new BenchOptions { Name = "backup", Ranges = [16], Clients = [1, 64], Rows = 1_050_000 }
            : args[0] == "bank" ? new BenchOptions { Name = "bank", Ranges = [64] }
            : args[0] == "feeds" ? new BenchOptions { Name = "feeds", Ranges = [8], Clients = [1, 64], Rows = 20_000 }
            : args[0] == "steady" ? new BenchOptions { Name = "steady", Seconds = 60, KeepVersionsSeconds = 5 }
            : args[0] == "flood" ? new BenchOptions { Name = "flood", Clients = [64], Rows = 300_000, Rate = 200 }
            : args[0] == "idle" ? new BenchOptions { Name = "idle", Ranges = [10_000], Seconds = 10 }
            : args[0] == "scale" ? new BenchOptions { Name = "scale", Ranges = [10, 1_000, 10_000], Clients = [64], Rows = 20_000 }
            : null;
        for (var i = 1; options is not null && i < args.Length; i += 2)
        {
            options = i + 1 < args.Length ? options.With(args[i], args[i + 1]) : null;
        }

        if (options is null)
        {
            error.WriteLine(Usage);
        }
        else if (options.Name == "scale" && options.Rows < options.Ranges.Max())
        {
            error.WriteLine($"--rows must be at least the number of ranges, {options.Ranges.Max()}.");
            return null;
        }

        return options;
    }

    private BenchOptions? With(string name, string value)
    {
        var numbers = Numbers(value);
        return name switch
        {
            "--seconds" when numbers is [var n] => this with { Seconds = n },
            "--warmup" when value == "0" => this with { WarmupSeconds = 0 },
            "--warmup" when numbers is [var n] => this with { WarmupSeconds = n },
            "--rate" when numbers is [var n] => this with { Rate = n },
            "--rounds" when numbers is [var n] => this with { Rounds = n },
            "--rows" when numbers is [var n] => this with { Rows = n },
            "--large-rows" when value == "0" => this with { LargeRows = 0 },
            "--large-rows" when numbers is [var n] => this with { LargeRows = n },
            "--value-bytes" when numbers is [var n] => this with { ValueBytes = n },
            "--cache-mb" when numbers is [var n] => this with { CacheMegabytes = n },
            "--clients" when numbers.Length > 0 => this with { Clients = numbers },
            "--ranges" when numbers.Length > 0 => this with { Ranges = numbers },
            "--only" when value is "gateway" or "rest" or "put" or "get" or "one-row" or "transfer" or "hot" or "speed" or "restore"
                or "bytes" or "overwrites" or "history"
                or "count" or "page" or "read" or "feed" or "open" or "batch" or "transaction" or "large" => this with { Only = value },
            "--table" when value is "regional" or "global" => this with { IsGlobal = value == "global" },
            "--metrics" when value is "on" or "off" => this with { Metrics = value == "on" },
            "--keep-versions" when numbers is [var n] => this with { KeepVersionsSeconds = n },
            "--dir" => this with { Folder = value },
            _ => null,
        };
    }

    private static ImmutableArray<int> Numbers(string text)
    {
        var numbers = ImmutableArray.CreateBuilder<int>();
        foreach (var part in text.Split(','))
        {
            if (!int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number == 0)
            {
                return [];
            }

            numbers.Add(number);
        }

        return numbers.ToImmutable();
    }
}

/// <summary>The measurement is invalid, because the cluster did not do what it should.</summary>
internal sealed class BenchFailedException(string message) : Exception(message);
