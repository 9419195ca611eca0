using System.Collections.Frozen;

namespace OrleansGeo.Expressions;

/// <summary>An extension of PostgreSQL that every database has.</summary>
/// <param name="Functions">The names of its functions. They are found with any schema, because an extension can be created in any.</param>
internal sealed record BuiltInExtension(long Oid, string Name, string Version, string Comment, FrozenSet<string> Functions)
{
    // pg_dump leaves out the extensions with the low oids of PostgreSQL's own objects.
    private const long FirstDumpedOid = int.MaxValue - 16;

    public static ImmutableArray<BuiltInExtension> All { get; } =
    [
        new(13_559, "plpgsql", "1.0", "PL/pgSQL procedural language", Identifiers.Words("")),
        new(FirstDumpedOid, "pgcrypto", "1.3", "cryptographic functions", Identifiers.Words("digest gen_random_bytes hmac")),
        new(FirstDumpedOid + 1, "uuid-ossp", "1.1", "generate universally unique identifiers (UUIDs)", Identifiers.Words("""
            uuid_generate_v1 uuid_generate_v1mc uuid_generate_v3 uuid_generate_v4 uuid_generate_v5 uuid_nil uuid_ns_dns uuid_ns_oid
            uuid_ns_url uuid_ns_x500
            """)),
        new(FirstDumpedOid + 2, "pg_stat_statements", "1.10", "statistics of statements", Identifiers.Words("")),

        // It is in pg_catalog, so that the checks in a dump find its operators without a search path.
        new(FirstDumpedOid + 3, CitextBehavior.Name, "1.6", "texts that are compared without their case", Identifiers.Words("")),
    ];

    public static BuiltInExtension? Find(string name) => All.FirstOrDefault(one => one.Name == name);

    /// <summary>Returns the extension that has a function, or null.</summary>
    public static BuiltInExtension? OfFunction(string name) => All.FirstOrDefault(one => one.Functions.Contains(name));
}
