using System.Security.Cryptography;
using System.Text;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Files;

namespace OrleansGeo.Cli.Rows;

/// <summary>
/// Rows of a file that are written in one request. The idempotency key is derived from the table, from the place in the file and from the
/// content of the rows. So an import that is run again repeats its requests, and the cluster executes only those that it has not executed.
/// </summary>
/// <param name="Lines">The line of each row.</param>
/// <param name="Json">The body of the request.</param>
/// <param name="Key">The idempotency key.</param>
/// <param name="Rows">The keys of the rows, without those that the cluster generates.</param>
internal sealed record ImportBatch(ImmutableArray<int> Lines, string Json, string Key, IReadOnlySet<Key> Rows)
{
    private const int WritesMax = 1_000;
    private const int CharactersMax = 2 * 1024 * 1024;

    // A longer write may need the whole body of a request.
    private const int AloneCharacters = 4 * CharactersMax;

    /// <summary>True for upserts, puts and inserts, which the cluster can write as sorted runs.</summary>
    public bool MayCreateRows { get; private init; }

    /// <summary>The <see cref="FileRow.IncompleteId"/> of each row.</summary>
    public ImmutableArray<long?> IncompleteIds { get; private init; }

    /// <summary>Puts rows into batches, in their order.</summary>
    /// <param name="rows">The rows.</param>
    /// <param name="schema">The table.</param>
    /// <param name="operation">upsert, put, insert, merge or increment.</param>
    /// <param name="run">A name that changes the idempotency keys, to write the same rows again on purpose.</param>
    public static IEnumerable<ImportBatch> Of(IEnumerable<FileRow> rows, TableSchema schema, string operation, string run)
    {
        var (lines, writes, keys) = (new List<int>(), new StringBuilder(), new HashSet<Key>());
        var incompleteIds = new List<long?>();
        foreach (var row in rows)
        {
            ColumnValue[] values = [.. row.Values.Select(one => new ColumnValue(schema.Columns[one.Position], one.Value))];
            var keyValues = row.ValuesAt(schema.ForFiles.Key);
            var write = ToWrite(values, keyValues, schema, operation);
            if (write.Length > AloneCharacters && lines.Count > 0)
            {
                yield return End();
            }

            if (FileRow.EncodeKey(keyValues) is { } key && !keys.Add(key) && operation != "increment")
            {
                // In one batch, the repetition of a write that had failed could replace a later row with the same key.
                yield return End();
                keys.Add(key);
            }

            writes.Append(lines.Count == 0 ? "" : ",").Append(write);
            lines.Add(checked((int)row.Line));
            incompleteIds.Add(row.IncompleteId);
            if (lines.Count == WritesMax || writes.Length > CharactersMax)
            {
                yield return End();
            }
        }

        if (lines.Count > 0)
        {
            yield return End();
        }

        ImportBatch End()
        {
            var json = $"{{\"writes\":[{writes}]}}";
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{schema.Id} {lines[0]} {run} {json}"));
            var batch = new ImportBatch([.. lines], json, $"import-{Convert.ToHexStringLower(hash.AsSpan(0, 16))}", keys)
            {
                MayCreateRows = operation is "upsert" or "put" or "insert",
                IncompleteIds = [.. incompleteIds],
            };
            incompleteIds.Clear();
            lines.Clear();
            writes.Clear();
            keys = [];
            return batch;
        }
    }

    private static string ToWrite(ColumnValue[] row, Datum[] key, TableSchema schema, string operation)
    {
        if (operation != "increment")
        {
            (string, object?)[] texts =
                [.. row.Where(static one => JsonTexts.IsNeededFor(one.Value)).Select(static one => (one.Column.Name, one.Value.AsJson()))];
            return JsonText.Object(
                ("op", operation), ("row", RowRequest.RowOf(row)), (JsonTexts.BesideRow, texts is [] ? null : JsonText.Object(texts)));
        }

        var (counter, by) = row.First(value => !schema.Key.Contains(value.Column));
        return JsonText.Object(("op", operation), ("key", key), ("field", counter.Name), ("by", by));
    }
}
