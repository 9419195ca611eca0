using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Reads the spans of a table.</summary>
/// <param name="movedNulls">The slot of the column whose nulls must come at the other end than in the index, or -1.</param>
internal sealed class ScanOperator(ReadBuilder reads, int movedNulls) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = frame.Run.Memory.Reserve();
        if (await reads.BuildAsync(frame, [], goal, memory) is not { } whole)
        {
            yield break;
        }

        foreach (var (read, wantsNulls) in Divide(whole))
        {
            await using var cursor = frame.Source.Open(read);
            while (await cursor.NextAsync() is { } rows)
            {
                await frame.Run.SpendAsync((rows.Count + 1L) * StatementRun.RowWorkBytes);
                foreach (var batch in Split([.. wantsNulls is null ? rows : rows.Where(row => row[movedNulls].IsNull == wantsNulls)]))
                {
                    yield return batch;
                }
            }
        }
    }

    private (TableRead Read, bool? WantsNulls)[] Divide(TableRead read)
    {
        if (movedNulls < 0 || read.Spans is not [var span] || span.Prefix.Length < reads.PrefixLength)
        {
            return [(read, null)];
        }

        var nulls = read with { Spans = [new([.. span.Prefix, SqlValue.Null])] };
        return read.Order == ReadOrder.Forward ? [(read, false), (nulls, true)] : [(nulls, true), (read, false)];
    }
}
