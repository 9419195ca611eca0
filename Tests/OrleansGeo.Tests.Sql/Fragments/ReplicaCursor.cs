using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Fragments;

/// <summary>Treats each batch as a replica treats the rows of one answer. The fragment and the groups pass through their codecs.</summary>
internal sealed class ReplicaCursor(IRowCursor stored, Fragment sent) : IRowCursor
{
    private readonly Fragment _received = Fragment.Decode(sent.Encode());
    private PartialGroup[] _groups = [];

    public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
    {
        if (await stored.NextAsync() is not { } rows)
        {
            return null;
        }

        var (current, returned) = (0, new List<int>());
        var run = new FragmentRun<int>(_received, slot => (_, _) => rows[current][slot]);
        for (; current < rows.Count; current++)
        {
            var decision = run.Evaluate();
            returned.AddRange(decision == RowDecision.Return ? [current] : []);
            if (decision == RowDecision.Keep)
            {
                run.Keep(current, bytes: 1);
            }
        }

        _groups = run.EncodeGroups() is { } groups ? sent.Grouping!.Decode(groups) : [];
        return [.. returned.Concat(run.TopRows).Order().Select(index => rows[index])];
    }

    public IReadOnlyList<PartialGroup> TakeGroups() => _groups;

    public void Abandon(int span) => stored.Abandon(span);

    public ValueTask DisposeAsync() => stored.DisposeAsync();
}
