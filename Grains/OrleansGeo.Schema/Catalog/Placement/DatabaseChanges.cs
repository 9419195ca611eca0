namespace OrleansGeo.Schema;

/// <summary>
/// Applies changes to the record of a database, and finds the changes that revert them. <see cref="DatabaseChangeRules"/> decides whether a
/// change is possible. Pure; applying a change twice has the same result as applying it once.
/// </summary>
internal static class DatabaseChanges
{
    /// <summary>Returns the record after the change.</summary>
    public static DatabaseSpec Apply(DatabaseSpec spec, DatabaseChange change) => change switch
    {
        DatabaseChange.Set set => spec with
        {
            PrimaryRegion = set.PrimaryRegion ?? spec.PrimaryRegion,
            Survive = set.Survive ?? spec.Survive,
            Placement = set.Placement ?? spec.Placement,
            SecondaryRegion = set.SecondaryRegion is { } secondary ? secondary.Region : spec.SecondaryRegion,
            WitnessRegion = set.WitnessRegion is { } witness ? witness.Region : spec.WitnessRegion,
        },

        // A database has a witness region only in place of a third region.
        DatabaseChange.AddRegion add => spec.Regions.Contains(add.Region) ? spec
            : spec with { Regions = spec.Regions.Add(add.Region), WitnessRegion = null },
        DatabaseChange.DropRegion drop => spec with { Regions = spec.Regions.Remove(drop.Region) },
        DatabaseChange.SetSuperRegion { Group: var group } => spec with
        {
            SuperRegions = [.. Without(spec, group.Name).Add(group).OrderBy(other => other.Name, StringComparer.Ordinal)],
        },
        DatabaseChange.DropSuperRegion group => spec with { SuperRegions = Without(spec, group.Name) },
        DatabaseChange.StartAnew => spec,
        _ => throw new InvariantViolationException($"unknown change of type {change.GetType().Name}"),
    };

    /// <summary>Returns the change that reverts this one, for the record before it; null when the change cannot be reverted.</summary>
    public static DatabaseChange? Undo(DatabaseSpec before, DatabaseChange change) => change switch
    {
        DatabaseChange.Set set => new DatabaseChange.Set(
            set.PrimaryRegion is null ? null : before.PrimaryRegion,
            set.Survive is null ? null : before.Survive,
            set.Placement is null ? null : before.Placement,
            set.SecondaryRegion is null ? null : new(before.SecondaryRegion),
            set.WitnessRegion is null ? null : new(before.WitnessRegion)),
        DatabaseChange.StartAnew => null,
        _ when IsApplied(before, change) => change,
        DatabaseChange.AddRegion add when before.WitnessRegion is null => new DatabaseChange.DropRegion(add.Region),
        DatabaseChange.DropRegion { Force: false } drop => new DatabaseChange.AddRegion(drop.Region),
        DatabaseChange.SetSuperRegion { Group.Name: var name } => Named(before, name) is { } former
            ? new DatabaseChange.SetSuperRegion(former) : new DatabaseChange.DropSuperRegion(name),
        DatabaseChange.DropSuperRegion { Name: var name } => new DatabaseChange.SetSuperRegion(Named(before, name)!),
        _ => null,
    };

    /// <summary>True when the change would leave the record as it is.</summary>
    public static bool IsApplied(DatabaseSpec spec, DatabaseChange change) => AreSame(spec, Apply(spec, change));

    /// <summary>True when two records have the same name and placement.</summary>
    public static bool AreSame(DatabaseSpec a, DatabaseSpec b) =>
        SystemRecords.Encode(0, DatabaseSchemas.As(a, b)).AsSpan().SequenceEqual(SystemRecords.Encode(0, b));

    /// <summary>Describes the change: a kind for programs, and a text for people.</summary>
    public static (string Kind, string What) Describe(DatabaseChange change) => change switch
    {
        DatabaseChange.Set set => ("change-database", Describe(set)),
        DatabaseChange.AddRegion add => ("add-region", $"add the region {add.Region}"),
        DatabaseChange.DropRegion drop => ("drop-region", $"drop the region {drop.Region}{(drop.Force ? " by force" : string.Empty)}"),
        DatabaseChange.SetSuperRegion { Group: var group } =>
            ("set-super-region", $"set the super region {group.Name} to {string.Join(", ", group.Regions)}"),
        DatabaseChange.DropSuperRegion group => ("drop-super-region", $"drop the super region {group.Name}"),
        DatabaseChange.StartAnew recovery => (
            "start-anew", "recover ranges that lost their quorum" + (recovery.Empty ? ", empty where nothing survived" : string.Empty)),
        _ => throw new InvariantViolationException($"unknown change of type {change.GetType().Name}"),
    };

    private static string Describe(DatabaseChange.Set set)
    {
        (string Name, string? Value)[] parts =
        [
            ("primary region", set.PrimaryRegion),
            ("survive", set.Survive is { } goal ? $"a {goal.ToString().ToLowerInvariant()}" : null),
            ("placement", set.Placement?.ToString().ToLowerInvariant()),
            ("secondary region", set.SecondaryRegion is { } secondary ? secondary.Region ?? "none" : null),
            ("witness region", set.WitnessRegion is { } witness ? witness.Region ?? "none" : null),
        ];
        return string.Join(", ", parts.Where(static part => part.Value is not null).Select(static part => $"{part.Name}: {part.Value}"));
    }

    private static SuperRegion? Named(DatabaseSpec spec, string name) => spec.SuperRegions.FirstOrDefault(group => group.Name == name);

    private static ImmutableArray<SuperRegion> Without(DatabaseSpec spec, string name) =>
        spec.SuperRegions.RemoveAll(group => group.Name == name);
}
