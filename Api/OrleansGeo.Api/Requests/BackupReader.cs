using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads backups, restores and schedules from JSON. It checks the structure. The store checks names and locations.</summary>
internal static class BackupReader
{
    public static BackupSpec Backup(string location, JsonMembers members) =>
        new(new(location, members.RequiredText("name")), Source(members))
        {
            At = members.Timestamp("at"),
            Base = members.Text("base"),
        };

    public static RestoreSpec Restore(BackupRef backup, JsonMembers members)
    {
        var spec = new RestoreSpec(backup, members.RequiredText("database"))
        {
            Tables = Names(members, "tables"),
            Regions = Names(members, "regions"),
        };
        RefuseNoTables(members, spec.Tables.IsEmpty);
        return spec;
    }

    public static (string Name, HlcTimestamp? At) Copy(JsonMembers members) => (members.RequiredText("name"), members.Timestamp("at"));

    public static BackupSchedule Schedule(string name, JsonMembers members) => new(
        name, members.RequiredText("cron"), members.RequiredText("location"), Source(members),
        Number(members, "keep", required: true) ?? 0, Number(members, "fullEvery", required: false) ?? 1);

    private static BackupSource Source(JsonMembers members)
    {
        var database = members.RequiredText("database");
        var source = new BackupSource(database) { Tables = members.Texts("tables"), RegionLocations = Names(members, "regionLocations") };
        RefuseNoTables(members, source.Tables.IsEmpty);
        return source;
    }

    // For the store, no tables means all tables. A script that sends an empty list means something else.
    private static void RefuseNoTables(JsonMembers members, bool isEmpty) => members.Refuse(
        isEmpty && members.Has("tables") ? Refusal.Wrong("tables", "empty-list", "'tables' is empty; leave it out for all tables.") : null);

    private static int? Number(JsonMembers members, string name, bool required) =>
        (int?)members.Number(name, int.MinValue, int.MaxValue, "wrong-type", "must be a whole number.", required);

    private static ImmutableSortedDictionary<string, string> Names(JsonMembers members, string name) =>
        ImmutableSortedDictionary<string, string>.Empty.SetItems(members.Object(name, static pairs => pairs.AllTexts()) ?? []);
}
