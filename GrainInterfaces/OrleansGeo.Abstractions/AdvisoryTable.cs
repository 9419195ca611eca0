namespace OrleansGeo;

/// <summary>
/// The table whose range has the advisory locks of a database. It has no rows, and no user can give its name to a table. It is hidden
/// wherever <see cref="UnfinishedTables"/> are, and in lists of tables too. See docs/adr/0059.
/// </summary>
internal static class AdvisoryTable
{
    public const string Name = "advisory/locks";

    public static TableSpec Spec { get; } = new(Name, [new("id", DatumType.Int64, Nullable: false)], ["id"], new TableLocality.Regional())
    {
        KeepVersions = GeoLimits.KeepVersionsMin,
    };

    public static bool IsName(string table) => table == Name;
}
