namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// Gives oids to the objects of one database. Every node computes the same ones, and they stay when other objects come and go. All are
/// below 2^31, because clients cast them to integer.
/// </summary>
internal sealed class ObjectOids
{
    /// <summary>A connection sees only its own temporary schema, so all have one oid.</summary>
    public const long TemporarySchema = First - 1;

    // PostgreSQL keeps the lower oids for its own objects.
    private const long First = 16_384;
    private const long FirstHashed = 1 << 30;

    private readonly HashSet<long> _taken = [];

    /// <summary>Returns the oid of a table or database.</summary>
    public static long Of(long id) => TemporaryTables.OidOf(id);

    /// <summary>
    /// Returns the oid of a part of a table. Not all parts have an id, so it is a hash (FNV-1a). After a collision it takes the next free
    /// number; so call this for older tables first.
    /// </summary>
    public long Take(TableDescriptor table, string part) => Take($"{table.Identity} {part}");

    /// <summary>Does the same for any object that a text identifies.</summary>
    public long Take(string name)
    {
        var hash = name.Aggregate(2_166_136_261u, static (sum, next) => unchecked((sum ^ next) * 16_777_619u));
        var oid = FirstHashed + (hash % FirstHashed);
        while (!_taken.Add(oid))
        {
            oid = FirstHashed + ((oid + 1) % FirstHashed);
        }

        return oid;
    }
}
