using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Reads the spans of a table.</summary>
/// <param name="movedNulls">Finds the rows whose nulls must come at the other end than in the index; null if none must.</param>
/// <param name="fragment">Builds the work that the source may do first, or null.</param>
internal sealed class ScanOperator(ReadBuilder reads, Calculation? movedNulls, FragmentBuilder? fragment) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = frame.Run.Memory.Reserve();
        if (await reads.BuildAsync(frame, [], goal, memory) is not { } whole)
        {
            yield break;
        }

        // The reads of several outer rows become one, which cannot have the fragments of all.
        var pushed = ReferenceEquals(frame.Source, frame.Run) ? fragment?.Build(frame) : null;
        foreach (var (read, wantsNulls) in Divide(pushed is null ? whole : whole with { Fragment = pushed }))
        {
            await using var cursor = frame.Source.Open(read);
            while (await cursor.NextAsync() is { } rows)
            {
                foreach (var group in cursor.TakeGroups())
                {
                    frame.MergeGroup!(group);
                    await frame.Run.SpendAsync((group.States.Length + 1L) * StatementRun.RowWorkBytes);
                }

                await frame.Run.SpendAsync((rows.Count + 1L) * StatementRun.RowWorkBytes);
                var wanted = wantsNulls is null ? rows : rows.Where(row => movedNulls!.Test(frame, row) == wantsNulls);
                foreach (var batch in Split([.. wanted]))
                {
                    yield return batch;
                }
            }
        }
    }

    private (TableRead Read, bool? WantsNulls)[] Divide(TableRead read)
    {
        if (movedNulls is null || read.Spans is not [var span] || span.Prefix.Length < reads.PrefixLength)
        {
            return [(read, null)];
        }

        var nulls = read with { Spans = [new([.. span.Prefix, SqlValue.Null])] };
        var values = read with { Spans = [span with { SkipsNulls = true }] };
        var readsNullsFirst = (read.Index?.OrderAt(span.Prefix.Length).HasNullsLast ?? false) == (read.Order == ReadOrder.Backward);
        return readsNullsFirst ? [(values, false), (nulls, true)] : [(nulls, true), (values, false)];
    }
}
