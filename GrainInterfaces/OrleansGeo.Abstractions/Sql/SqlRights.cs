using OrleansGeo.Primitives;
using OrleansGeo.Rights;

namespace OrleansGeo.Sql;

/// <summary>
/// The rights of the caller of SQL. Only the node finds out what a text needs, so they travel with it. A caller can send any, and each
/// guard on the way lowers them to those that it knows.
/// </summary>
/// <param name="InDatabase">The highest level in the database of the request; null for none.</param>
/// <param name="Everywhere">The highest level in all databases and outside them; null for none.</param>
[Encoded]
internal sealed record SqlRights(RightLevel? InDatabase, RightLevel? Everywhere)
{
    public static SqlRights All { get; } = new(RightLevel.Admin, RightLevel.Admin);

    /// <summary>Returns those of these rights that a caller has.</summary>
    public SqlRights LimitedTo(string database, Func<StoreRight, bool> has) =>
        new(Highest(InDatabase, database, has), Highest(Everywhere, null, has));

    /// <summary>Returns whether these rights, of a request for a database, include a needed one.</summary>
    public bool Include(string database, StoreRight needed) =>
        needed.Level <= Everywhere || (needed.Database == database && needed.Level <= InDatabase);

    private static RightLevel? Highest(RightLevel? level, string? database, Func<StoreRight, bool> has)
    {
        while (level >= RightLevel.Observe && !has(new(level.Value, database)))
        {
            level--;
        }

        return level >= RightLevel.Observe ? level : null;
    }
}
