using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Makes the records of a restore or copy use those that are restored with them. They can use others only in the database of these. Pure.
/// </summary>
internal static class RestoredUses
{
    /// <summary>Returns null if each record will have what it needs.</summary>
    /// <param name="tables">The records.</param>
    /// <param name="existing">The objects of their database if that is the database of their originals; otherwise null.</param>
    public static GeoError? Check(List<RestoredTable> tables, ObjectGraph? existing)
    {
        var restored = tables.Select(static one => one.Original.Identity).ToHashSet();
        TableInfo? Kept(long identity) => restored.Contains(identity) ? null : existing?.FindRecord(identity);
        var outdated = tables.Select(one => TypeLinks.Check(one.Original, Kept, out _)).FirstOrDefault(static error => error is not null);
        var users =
            from table in tables
            from use in ObjectUses.Of(table.Original)
            where !restored.Contains(use.Record) && existing?.FindRecord(use.Record) is null
            select ObjectUses.DescribeUser(table.Original, use);
        return users.FirstOrDefault() is not { } user ? outdated : DefinitionErrors.Of(
            SqlStates.UndefinedObject, "needed-object-missing",
            $"{user} needs an object that the database does not have; restore that with it, or the whole database", "tables");
    }

    /// <summary>Returns the records with their new references.</summary>
    public static List<RestoredTable> Link(List<RestoredTable> tables)
    {
        var identities = tables.ToDictionary(static one => one.Original.Identity, static one => one.Table.Id);
        return tables.ConvertAll(one => one with { Table = ObjectUses.Map(one.Table, identities) });
    }
}
