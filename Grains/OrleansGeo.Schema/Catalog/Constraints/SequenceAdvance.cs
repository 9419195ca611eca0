using OrleansGeo.Requests;

namespace OrleansGeo.Schema;

/// <summary>Moves the sequence of a column past a number that a client has stored, or is about to store.</summary>
internal sealed class SequenceAdvance(GatewayServices core, CatalogReader reader)
{
    /// <summary>Test builds only: nodes keep the numbers that they have cached before the sequence was moved.</summary>
    public const string BugKeepsCaches = "sequences.advance-keeps-caches";

    public async Task<GeoResult<AdvancedSequence>> RunAsync(RequestState scope, AdvanceSequence request)
    {
        var (table, _, error) = await reader.ReadTableAsync(scope, request.Table);
        if (table is null)
        {
            return scope.Fail<AdvancedSequence>(error!);
        }

        var position = table.Info.IndexOf(request.Column);
        if (position < 0 || table.Info.Spec.Columns[position].Sequence is null)
        {
            return scope.Fail<AdvancedSequence>(new(
                GeoErrorKind.Unprocessable, "bad-sequence",
                $"the table {table.Info.Spec.Name} has no column {DatumText.Quote(request.Column)} with a sequence", "column"));
        }

        scope.AddTable(table.Info);
        var counter = new SequenceCounter(core, table.Info, position);
        (var wasMoved, error) = await counter.AdvanceAsync(scope, request.Past);

        // A node may have cached the number although the counter has passed it.
        if (error is null && counter.Block > 1 && !PlantedBug.Is(BugKeepsCaches))
        {
            error = await SequenceCaches.DropAsync(core, scope, table.Info);
        }

        return error is null ? scope.Ok(new AdvancedSequence(wasMoved)) : scope.Fail<AdvancedSequence>(error);
    }
}
