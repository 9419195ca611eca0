using System.Runtime.InteropServices;
using System.Security.Cryptography;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>The kind of difference between the two sides of a row.</summary>
internal enum RowProblem
{
    Missing,
    Extra,
    Different,
}

/// <summary>A row that is not the same on both sides. Its key is a line, which has all columns if the table has no key.</summary>
internal sealed record RowDifference(string Key, RowProblem Problem);

/// <summary>The outcome of comparing a table.</summary>
/// <param name="Table">The table.</param>
/// <param name="Rows">The number of rows on the source.</param>
/// <param name="Differences">Rows that differ; none if the table is equal.</param>
/// <param name="HasMore">True if further rows differ.</param>
internal sealed record TableComparison(SourceTable Table, long Rows, ImmutableArray<RowDifference> Differences, bool HasMore)
{
    /// <summary>Describes each difference in a line.</summary>
    public IEnumerable<string> Describe() => Differences
        .Select(row => $"{Table.Name}: the row {CopyLine.ShowKey(Table, row.Key)} " + row.Problem switch
        {
            RowProblem.Missing => "is missing",
            RowProblem.Extra => "is not on the source",
            _ => "has other values",
        })
        .Concat(HasMore ? [$"{Table.Name}: further rows differ"] : []);
}

/// <summary>
/// Compares all values of a table, in any order of its rows and in bounded memory. The first pass adds the checksum of each row to one of
/// many sums, chosen by its key. If sums differ, a second pass collects the rows of some of them.
/// </summary>
internal static class TableComparer
{
    private const int Sums = 1 << 16;
    private const int NamedMax = 20;

    /// <summary>Compares a table. Each connection must read one unchanging state.</summary>
    public static async Task<TableComparison> CompareAsync(
        SourceTable table, DatabaseConnection source, DatabaseConnection target, Action countRow)
    {
        var key = table.Naming;
        var columns = key.Union(table.Columns.Select(static column => column.Name), StringComparer.Ordinal);
        var query = $"SELECT {SqlText.Names(columns)} FROM ONLY {table.Sql}";
        var (expected, found) = (new UInt128[Sums], new UInt128[Sums]);
        var rows = (await Task.WhenAll(AddAsync(source, expected, static () => { }), AddAsync(target, found, countRow)))[0];
        var differing = Enumerable.Range(0, Sums).Where(sum => expected[sum] != found[sum]).ToList();
        if (differing is [])
        {
            return new(table, rows, [], HasMore: false);
        }

        var searched = differing.Take(NamedMax).ToHashSet();
        var differences = DifferencesOf(await CollectAsync(source), await CollectAsync(target));
        return new(table, rows, [.. differences.Take(NamedMax)], differing.Count > NamedMax || differences.Count > NamedMax);

        // The hash is the same within a process.
        int SumOf(byte[] line)
        {
            var hash = default(HashCode);
            hash.AddBytes(CopyLine.First(line, key.Length));
            return hash.ToHashCode() & (Sums - 1);
        }

        async Task<long> AddAsync(DatabaseConnection side, UInt128[] sums, Action count)
        {
            var lines = 0L;
            await foreach (var line in side.ReadLinesAsync(query))
            {
                sums[SumOf(line)] += ChecksumOf(line);
                lines++;
                count();
            }

            return lines;
        }

        async Task<Dictionary<string, (UInt128 Checksum, int Count)>> CollectAsync(DatabaseConnection side)
        {
            var collected = new Dictionary<string, (UInt128 Checksum, int Count)>(StringComparer.Ordinal);
            await foreach (var line in side.ReadLinesAsync(query).Where(line => searched.Contains(SumOf(line))))
            {
                var name = CopyLine.Encoding.GetString(CopyLine.First(line, key.Length));
                collected[name] = (ChecksumOf(line), collected.GetValueOrDefault(name).Count + 1);
            }

            return collected;
        }
    }

    private static List<RowDifference> DifferencesOf(
        Dictionary<string, (UInt128 Checksum, int Count)> expected, Dictionary<string, (UInt128 Checksum, int Count)> found) =>
    [
        .. from key in expected.Keys.Union(found.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal)
           let source = expected.GetValueOrDefault(key)
           let target = found.GetValueOrDefault(key)
           where source != target
           select new RowDifference(key, (source.Count - target.Count) switch
           {
               > 0 => RowProblem.Missing,
               < 0 => RowProblem.Extra,
               _ => RowProblem.Different,
           }),
    ];

    private static UInt128 ChecksumOf(byte[] line)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(line, hash);
        return MemoryMarshal.Read<UInt128>(hash);
    }
}
