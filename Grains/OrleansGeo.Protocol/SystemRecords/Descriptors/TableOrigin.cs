namespace OrleansGeo.Protocol;

/// <summary>A table whose history continues in another one, because that was restored from its backup under the same names.</summary>
/// <param name="Instance">The installation of its cluster.</param>
/// <param name="Identity">Its <see cref="TableDescriptor.Identity"/>.</param>
/// <param name="Until">The moment of the backup. After it, the two tables may have given the same key to different rows.</param>
[Encoded]
internal sealed record TableOrigin(string Instance, long Identity, HlcTimestamp Until)
{
    /// <summary>The most origins that a table keeps.</summary>
    public const int CountMax = 16;

    /// <summary>Returns a table itself up to a moment, and then its origins. An installation without an id proves nothing.</summary>
    public static ImmutableArray<TableOrigin> LineOf(TableDescriptor table, string? instance, HlcTimestamp until) =>
        instance is null ? table.Origins : [new(instance, table.Identity, until), .. table.Origins];
}
