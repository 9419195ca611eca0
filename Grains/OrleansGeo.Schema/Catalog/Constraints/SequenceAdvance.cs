using OrleansGeo.Requests;

namespace OrleansGeo.Schema;

/// <summary>
/// Moves the sequence of a column past a number that a client has stored, or is about to store. That may be a sequence object which the
/// column both owns and has as its default, such as a detached serial.
/// </summary>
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

        var (owner, position) = (table.Info, table.Info.IndexOf(request.Column));
        if (position >= 0 && owner.Spec.Columns[position].OwnDefaultSequence is { } id)
        {
            if (await core.RefreshSystemAsync(scope) is { } late)
            {
                return scope.Fail<AdvancedSequence>(late);
            }

            if (ObjectGraph.Of(core.View, owner.Database).FindSequence(id) is { } sequence)
            {
                (owner, position) = (sequence, 0);
            }
        }

        if (position < 0 || owner.Spec.Columns[position].Sequence is null)
        {
            return scope.Fail<AdvancedSequence>(new(
                GeoErrorKind.Unprocessable, "bad-sequence",
                $"the table {table.Info.Spec.Name} has no column {DatumText.Quote(request.Column)} with a sequence", "column"));
        }

        scope.AddTable(owner);
        var counter = new SequenceCounter(core, owner, position);
        (var wasMoved, error) = await counter.AdvanceAsync(scope, request.Past);

        // A node may have cached the number although the counter has passed it.
        if (error is null && counter.Block > 1 && !PlantedBug.Is(BugKeepsCaches))
        {
            error = await SequenceCaches.DropAsync(core, scope, owner);
        }

        return error is null ? scope.Ok(new AdvancedSequence(wasMoved)) : scope.Fail<AdvancedSequence>(error);
    }
}
