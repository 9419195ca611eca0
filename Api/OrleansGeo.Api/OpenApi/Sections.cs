using Microsoft.OpenApi;

namespace OrleansGeo.Api.OpenApi;

/// <summary>The tags of the operations, in the order in which a reader needs them.</summary>
internal static class Sections
{
    private static readonly (string Name, string Description)[] s_all =
    [
        ("Rows", "Read, write, scan, import and export rows."),
        ("Transactions", "Read and write several rows atomically."),
        ("SQL", "Query tables with joins and aggregates."),
        ("Tables", "Create and change tables, columns and indexes."),
        ("Databases", "Create databases, and choose their regions."),
        ("Changes", "Follow the changes of rows."),
        ("Tenants", "Show, export, follow, restore and erase a row with all rows that follow it."),
        ("Operations", "Follow and control changes that continue in the background."),
        ("Sessions", "See who waits for whom, and cancel or end a session."),
        ("Backups", "Back up, restore and copy tables."),
        ("Cluster", "Inspect the cluster, and drain or remove nodes."),
        ("Ranges", "Inspect, split and move ranges."),
        ("Health", "Probes and metrics."),
        ("Clients", "The endpoint of the .NET client."),
    ];

    public static void Describe(OpenApiDocument document) =>
        document.Tags = s_all.Select(static one => new OpenApiTag { Name = one.Name, Description = one.Description }).ToHashSet();
}
