namespace OrleansGeo.Demo;

/// <summary>A fault scenario of an outage script, relative to the home region of its tables.</summary>
/// <param name="Name">The name of the script.</param>
/// <param name="What">A description for the user.</param>
/// <param name="Faults">Returns the faults for a scene.</param>
/// <param name="MustServe">Returns whether a client must be served again before the faults are repaired.</param>
public sealed record OutagePlan(
    string Name,
    string What,
    Func<OutageScene, ImmutableArray<OutageFault>> Faults,
    Func<LoadKind, OutageView, bool> MustServe)
{
    /// <summary>All scenarios.</summary>
    public static ImmutableArray<OutagePlan> All { get; } =
    [
        new(
            "kill-zone", "the zone of the leaders crashes",
            static scene => [new(OutageFaultKind.CrashZone, scene.Zones[0])],
            static (_, _) => true),
        new(
            "kill-two-zones", "two zones of the home region crash together, which is more than a table with the zone goal survives",
            static scene => [.. scene.Zones.Take(2).Select(static zone => new OutageFault(OutageFaultKind.CrashZone, zone))],
            static (kind, view) => view.SurvivesRegion || (kind == LoadKind.StaleRead && !view.IsHome)),
        new(
            "kill-region", "the home region crashes",
            static scene => [new(OutageFaultKind.CrashRegion, scene.Home)],
            static (kind, view) => view.SurvivesRegion || kind == LoadKind.StaleRead),
        new(
            "pause-zone", "the zone of the leaders is paused, and later continues without noticing it",
            static scene => [new(OutageFaultKind.PauseZone, scene.Zones[0])],
            static (_, _) => true),
        new(
            "pause-region", "the home region is paused, and later continues without noticing it",
            static scene => [new(OutageFaultKind.PauseRegion, scene.Home)],
            static (kind, view) => view.SurvivesRegion || kind == LoadKind.StaleRead),
        Cut("cut-region", "the home region is cut off from the others, but keeps running", OutageFaultKind.CutRegion),
        Cut(
            "cut-region-in", "the home region receives nothing from the others, but they receive its messages",
            OutageFaultKind.CutRegionIn),
        Cut(
            "cut-region-out", "the others receive nothing from the home region, but it receives their messages",
            OutageFaultKind.CutRegionOut),
    ];

    /// <summary>Returns whether a node fails in a scene. A node that is cut off keeps running.</summary>
    public bool IsLost(OutageScene scene, OutageNode node) => Faults(scene).Any(fault => fault.IsOf(node)
        && fault.Kind is not (OutageFaultKind.CutRegion or OutageFaultKind.CutRegionIn or OutageFaultKind.CutRegionOut));

    // A region that is cut off, in one or both directions, can still use its own region and make stale reads.
    private static OutagePlan Cut(string name, string what, OutageFaultKind kind) => new(
        name, what,
        scene => [new(kind, scene.Home)],
        static (kind, view) => kind == LoadKind.StaleRead || view.SurvivesRegion != view.IsHome);
}

/// <summary>The home region and zones of an outage.</summary>
/// <param name="Home">The home region of both tables.</param>
/// <param name="Zones">The zones of the home region, with the leaders' zone first.</param>
public sealed record OutageScene(string Home, ImmutableArray<string> Zones);

/// <summary>A client's position: whether its table survives the loss of a region, and whether the client is in the home region.</summary>
public sealed record OutageView(bool SurvivesRegion, bool IsHome);
