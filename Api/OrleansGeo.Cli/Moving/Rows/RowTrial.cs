using Npgsql;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>A row that the target cannot store as it is.</summary>
/// <param name="Subject">The row with its table and key; or several rows, if they fail only together.</param>
/// <param name="Reason">What the target has answered.</param>
internal sealed record RefusedRow(string Subject, string Reason);

/// <summary>
/// Finds the rows that the target cannot store. It inserts them in a savepoint, reads them back, and rolls them back. If that fails, it
/// tries both halves. So the target itself decides, and no error must name its row.
/// </summary>
/// <param name="target">A connection whose open transaction sees the table empty.</param>
/// <param name="table">The table.</param>
/// <param name="columns">The fields of each line: the stored columns, and then any generated ones.</param>
internal sealed class RowTrial(DatabaseConnection target, SourceTable table, ImmutableArray<string> columns)
{
    private const int NamedMax = 10;
    private const int ShownCharactersMax = 60;

    // The target would run out of memory for such a line before it sees that the row is too large.
    private const int LineBytesMax = 8 * GeoLimits.LargeRowBytesMax;

    private static readonly TimeSpan s_pingTime = TimeSpan.FromMinutes(1);

    private readonly List<RefusedRow> _refused = [];

    /// <summary>Returns the first rows that fail.</summary>
    public async Task<ImmutableArray<RefusedRow>> RunAsync(IAsyncEnumerable<byte[]> lines, TimeProvider time)
    {
        await using var chunks = RowChunks.Of(lines).GetAsyncEnumerator();
        while (_refused.Count <= NamedMax && await AwaitRowsAsync(chunks.MoveNextAsync().AsTask(), time))
        {
            await SearchAsync(chunks.Current.ToArray());
        }

        return _refused.Count <= NamedMax
            ? [.. _refused]
            : [.. _refused[..NamedMax], new($"further rows of {table.Name}", _refused[NamedMax].Reason)];
    }

    // The target ends an idle transaction, and the source may read for hours before it finds a row to try.
    private async Task<bool> AwaitRowsAsync(Task<bool> reading, TimeProvider time)
    {
        while (true)
        {
            try
            {
                return await reading.WaitAsync(s_pingTime, time);
            }
            catch (TimeoutException) when (!reading.IsCompleted)
            {
                await target.ExecuteAsync("SELECT 1");
            }
            catch (PostgresException failed) when (!MoveFailures.IsTemporary(failed))
            {
                _refused.Add(new($"rows of {table.Name}", $"the source cannot send them: {MoveFailures.ReasonOf(failed)}"));
                return false;
            }
        }
    }

    private async Task SearchAsync(ArraySegment<byte[]> lines)
    {
        if (_refused.Count > NamedMax || await TryAsync(lines) is not { } reason)
        {
            return;
        }

        if (lines.Count == 1)
        {
            _refused.Add(new($"the row {CopyLine.Show(table, CopyLine.Split(lines[0]))} of {table.Name}", reason));
            return;
        }

        var before = _refused.Count;
        await SearchAsync(lines[..(lines.Count / 2)]);
        await SearchAsync(lines[(lines.Count / 2)..]);
        if (_refused.Count == before)
        {
            _refused.Add(new($"rows of {table.Name}", reason));
        }
    }

    // Returns null if the target gives all lines back unchanged.
    private async Task<string?> TryAsync(ArraySegment<byte[]> lines)
    {
        if (lines.Any(static line => line.Length > LineBytesMax))
        {
            return $"a row of OrleansGeo has at most {GeoLimits.LargeRowBytesMax >> 20} MiB";
        }

        var stored = new List<byte[]>();
        var error = await target.TryAsync(
            async () =>
            {
                var data = CopyLine.DataOf(lines.Select(line => CopyLine.First(line, table.Stored.Length).ToArray()));
                await target.WriteRowsAsync(table.CopyTarget, data);
                var query = $"SELECT {SqlText.Names(columns)} FROM {table.Sql}";
                stored = await target.ReadLinesAsync(query).ToListAsync(target.Cancellation);
            },
            keeps: false);
        return error is null ? FindChange(lines, stored) : MoveFailures.ReasonOf(error);
    }

    private string? FindChange(ArraySegment<byte[]> lines, List<byte[]> stored)
    {
        if (Sorted(lines).SequenceEqual(Sorted(stored), StringComparer.Ordinal))
        {
            return null;
        }

        var (column, _, value) = columns.Zip(CopyLine.Split(lines[0]), CopyLine.Split(stored.FirstOrDefault() ?? []))
            .FirstOrDefault(static one => one.Second != one.Third);
        return lines.Count > 1 || column is null
            ? "OrleansGeo would store other values"
            : $"the column {column} would become {SqlText.Shorten(value ?? "null", ShownCharactersMax)}";

        static IEnumerable<string> Sorted(IEnumerable<byte[]> all) => all.Select(CopyLine.Encoding.GetString).Order(StringComparer.Ordinal);
    }
}
