using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The transaction in which the query of a <see cref="LargeWrite"/> reads: at one timestamp, with the writes that the block had before the
/// statement. It remembers what it has read only as a few spans. Errors are thrown.
/// </summary>
internal sealed class FrozenReads
{
    /// <summary>Test builds only: the commit of a serializable block does not check what its large write has read.</summary>
    public const string BugForgetsSources = "large-writes.forgets-sources";

    private readonly SqlServices _sql;
    private readonly OpenBlock _block;
    private readonly WriteBuffer _writes;
    private ImmutableArray<KeySpan> _spans = [];

    public FrozenReads(SqlServices sql, OpenBlock block)
    {
        (_sql, _block, _writes) = (sql, block, block.State.Writes);
        State = NewTransactions.BeginBeside(block.State, mayAssume: false);
        State.Nearby = new(sql.Core, sql.Rows, KeptWrites.None) { IsRepetition = true };
    }

    public TransactionState State { get; }

    /// <summary>Chooses a timestamp above all that is committed in the tables of a plan, and moves the block up to it.</summary>
    public async Task BeginAsync(RequestState scope, CatalogDraft draft, PartPlan plan)
    {
        var read = LargeWrite.TablesReadBy(plan);
        var latest = await _sql.Drafts.Tests.LatestAsync(scope, plan.Tables.Where(table => read.Contains(table.Id)))
            ?? throw new StoreFailedException(DraftServices.Unfinished(scope, "the tables of the statement could not be read"));
        var at = plan.Tables.SelectMany(static table => table.IndexStates).Select(static index => index.ReadableFrom)
            .Concat([latest, plan.FilledAt, draft.SettledAt, _block.State.ReadAt ?? HlcTimestamp.Zero]).Max();
        SqlErrors.ThrowIf(await _sql.Drafts.MoveTimestampAsync(scope, draft, at));
        await _block.Snapshot.MoveUpAsync(scope, at);
        State.ReadAt = at;
    }

    /// <summary>Releases the memory of the reads so far.</summary>
    public void Compact()
    {
        var all = new ScannedSpans();
        var spans = _block.IsReadCommitted && _block.Snapshot.Queries is null ? []
            : _spans.Concat(State.Reads.Spans.All).Concat(State.Reads.Rows.Keys.Select(KeySpan.Of))
                .OrderBy(static span => span.Start).ToArray();
        Array.ForEach(spans, all.Add);
        _spans = ScannedSpans.Cover(all.All, State.Limits.RefreshedSpansMax);
        State.Clear();
        State.Writes = _writes;
    }

    /// <summary>Adds the reads to those of the block, as far as its level needs them.</summary>
    public async Task EndAsync(RequestState scope, CatalogDraft draft)
    {
        Compact();
        var (state, queries) = (_block.State, _block.Snapshot.Queries);
        var reader = queries ?? state;
        ImmutableArray<KeySpan> open = [.. _spans.Where(span => !IsClosed(draft, span) && !PlantedBug.Is(BugForgetsSources))];
        if (!open.IsEmpty && reader.ReadAt > State.ReadAt)
        {
            SqlErrors.ThrowIf(
                await _sql.Drafts.Reads.RefreshAsync(scope, reader, new([], open, null), State.ReadAt.Value, reader.ReadAt.Value, false));
        }

        foreach (var span in open)
        {
            reader.Reads.AddSpan(span, rows: 0);
        }
    }

    private static bool IsClosed(CatalogDraft draft, KeySpan span) =>
        draft.View.TableOf(TableKeys.TableOf(span.Start.Span)) is { } table && draft.HoldsExclusively(table.Info.Id);
}
