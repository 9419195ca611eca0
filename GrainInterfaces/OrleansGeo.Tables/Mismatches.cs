using System.Text.Json;

namespace OrleansGeo.Tables;

/// <summary>Compares the placement that a program asks for with that of an existing database or table.</summary>
internal static class Mismatches
{
    public static IEnumerable<GeoMismatch> Of(DatabaseSpec wanted, DatabaseSpec actual) => Different(
        wanted.Name, null,
        ("primaryRegion", wanted.PrimaryRegion, actual.PrimaryRegion),
        ("regions", Text(wanted.Regions), Text(actual.Regions)),
        ("survive", Text(wanted.Survive), Text(actual.Survive)),
        ("placement", Text(wanted.Placement), Text(actual.Placement)),
        ("secondaryRegion", wanted.SecondaryRegion ?? "none", actual.SecondaryRegion ?? "none"),
        ("witnessRegion", wanted.WitnessRegion ?? "none", actual.WitnessRegion ?? "none"),
        ("superRegions", Text(wanted.SuperRegions), Text(actual.SuperRegions)));

    /// <summary>A setting that is null matches every table.</summary>
    public static IEnumerable<GeoMismatch> Of(TableLocality? locality, SurvivalGoal? survive, TableInfo actual)
    {
        // A table in the primary region also matches the name of that region.
        var existing = locality is TableLocality.Regional { Region: not null } && actual.Spec.Locality is TableLocality.Regional
            ? new TableLocality.Regional(actual.HomeRegion)
            : actual.Spec.Locality;
        return Different(
            actual.Database, actual.Spec.Name,
            ("locality", Text(locality ?? existing), Text(existing)),
            ("survive", Text(survive ?? actual.EffectiveGoal), Text(actual.EffectiveGoal)));
    }

    private static IEnumerable<GeoMismatch> Different(
        string database, string? table, params (string Name, string Wanted, string Actual)[] settings) => settings
        .Where(static setting => setting.Wanted != setting.Actual)
        .Select(setting => new GeoMismatch(database, table, setting.Name, setting.Wanted, setting.Actual));

    private static string Text(TableLocality locality) => locality switch
    {
        TableLocality.Regional regional => $"regional in {regional.Region ?? "the primary region"}",
        TableLocality.RegionalByRow byRow => $"regional by row, by {byRow.Column}, rehome {Text(byRow.Rehome)}"
            + string.Concat((byRow.As?.Cases ?? []).Select(Text))
            + (byRow.Follows is { } parent ? $", follows {parent.Table} ({string.Join(", ", parent.Columns)})" : ""),
        TableLocality.Global { Except: [_, ..] except } => $"global except {Text(except)}",
        _ => "global",
    };

    private static string Text(RegionCase rule) => $", {rule.Region}"
        + string.Concat(rule.When.Select(static test => $" if {test.Column} in ({string.Join(", ", test.Among)})"));

    private static string Text(ImmutableArray<SuperRegion> all) =>
        Text(all.Select(static one => $"{one.Name} ({Text(one.Regions)})").ToImmutableArray());

    private static string Text(ImmutableArray<string> names) =>
        names.IsDefaultOrEmpty ? "none" : string.Join(", ", names.Order(StringComparer.Ordinal));

    private static string Text(Enum value) => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());
}
