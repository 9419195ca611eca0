using System.Security.Cryptography;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>
/// A digest of the text of each object in a dump. The log has no changes of the schema, so a move finds them by another dump. That covers
/// all that the move has taken from the first one.
/// </summary>
/// <param name="DumpVersion">The major version of pg_dump. Another one may write another text.</param>
/// <param name="Digests">The digests by the titles of the objects.</param>
internal sealed record SourceSchema(string DumpVersion, ImmutableSortedDictionary<string, string> Digests)
{
    /// <summary>The title of the large objects, which a dump of the schema lacks.</summary>
    public const string LargeObjects = "large objects";

    /// <summary>Dumps the source.</summary>
    public static async Task<(SourceSchema Schema, ImmutableArray<DumpedObject> Objects)> ReadAsync(
        Move move, CancellationToken cancellation)
    {
        var (objects, version) = await SchemaDump.ReadAsync(move, cancellation);
        var digests = objects.GroupBy(static one => one.Title, StringComparer.Ordinal)
            .ToImmutableSortedDictionary(static same => same.Key, DigestOf, StringComparer.Ordinal);
        await using var source = await move.Source.OpenAsync(cancellation);
        var hasLargeObjects = await source.ValueAsync("SELECT 1 FROM pg_largeobject_metadata LIMIT 1") is not null;
        return (new(version, hasLargeObjects ? digests.Add(LargeObjects, "") : digests), objects);
    }

    /// <summary>Returns the titles of the objects that only one of two schemas has, or that have different texts.</summary>
    public IEnumerable<string> DifferencesFrom(SourceSchema other) => Digests.Keys.Union(other.Digests.Keys, StringComparer.Ordinal)
        .Where(title => Digests.GetValueOrDefault(title) != other.Digests.GetValueOrDefault(title))
        .Order(StringComparer.Ordinal);

    private static string DigestOf(IEnumerable<DumpedObject> objects) => Convert.ToBase64String(
        SHA256.HashData(CopyLine.Encoding.GetBytes(string.Join('\0', objects.SelectMany(static one => one.Statements)))));
}
