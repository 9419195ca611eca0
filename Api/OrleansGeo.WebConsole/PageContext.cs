using System.Text.Json;
using OrleansGeo.Api.Watching;
using OrleansGeo.WebConsole.Objects;

namespace OrleansGeo.WebConsole;

/// <summary>The data of a page, and the choices of its viewer. The choices are part of the page's address.</summary>
public sealed record PageContext(
    ClusterState State, ImmutableArray<ClusterEvent> Events, ClusterSource Source, IDemo? Demo, string Path,
    IReadOnlyDictionary<string, string> Chosen, CancellationToken Cancellation)
{
    private static readonly JsonSerializerOptions s_json = new(JsonSerializerDefaults.Web);

    /// <summary>The options of requests that a page makes.</summary>
    public static RequestOptions Options { get; } = new(TimeSpan.FromSeconds(5));

    private readonly Lazy<ImmutableArray<Point>> _places = new(() => RegionPlaces.Find(State.Regions, State.RttMs));
    private readonly Lazy<PulseState?> _pulse = new(() => Demo?.ReadPulse());
    private Task<ReadableDatabases>? _databases;

    /// <summary>Returns whether the viewer's API key may read a database.</summary>
    internal Func<string, bool> MayRead { get; init; } = static _ => false;

    /// <summary>Whether the viewer's API key may operate the cluster.</summary>
    internal bool MayAdministrate { get; init; }

    /// <summary>The store of the called node, for reads whose cost is shown. In the demo, <see cref="Source"/> may use another.</summary>
    internal IGeoStore CalledStore { get; init; } = Source.Store;

    /// <summary>The places of the regions on maps, in their order.</summary>
    public ImmutableArray<Point> Places => _places.Value;

    /// <summary>The small load of the demo; null in a real cluster. Only pages that read it keep the load running.</summary>
    public PulseState? Pulse => _pulse.Value;

    /// <summary>The colours and shapes of the regions.</summary>
    public Marks Marks { get; } = new(State.Regions);

    /// <summary>The faults of the demo; none in a real cluster.</summary>
    public Faults Faults { get; } = Demo?.Faults ?? Faults.None;

    /// <summary>True in the window of a phone.</summary>
    public bool IsNarrow => this["narrow"] is not null;

    /// <summary>Returns what was chosen under a name; null if nothing was.</summary>
    public string? this[string name] => Chosen.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;

    /// <summary>Returns the address of this page with other choices. A null removes a choice.</summary>
    public string With(params (string Name, string? Value)[] choices)
    {
        var all = Chosen.Where(static pair => pair.Key != "narrow").ToDictionary(StringComparer.Ordinal);
        foreach (var (name, value) in choices)
        {
            all.Remove(name);
            if (value is not null)
            {
                all[name] = value;
            }
        }

        var query = string.Join('&', all.Select(static pair => $"{Uri.EscapeDataString(pair.Key)}={Uri.EscapeDataString(pair.Value)}"));
        return query.Length == 0 ? $"#/{Path}" : $"#/{Path}?{query}";
    }

    /// <summary>Returns the databases that the viewer may read. They are read once for all parts of the page.</summary>
    internal Task<ReadableDatabases> ReadDatabasesAsync() =>
        _databases ??= ReadableDatabases.ReadAsync(Source.Store, MayRead, Cancellation);

    /// <summary>Returns whether a region is cut off from the others by a fault of the demo.</summary>
    public bool IsCutOff(string region) => Faults.CutOff.Contains(region, StringComparer.Ordinal);

    /// <summary>Formats the body of a request that a button sends.</summary>
    public static string Body(object body) => JsonSerializer.Serialize(body, s_json);
}
