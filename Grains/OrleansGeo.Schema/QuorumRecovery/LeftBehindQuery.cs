using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Schema.QuorumRecovery;

/// <summary>
/// Reads the writes that returning nodes set aside because their ranges had been recovered without them. The replicas of a range had nearly
/// the same writes. But a replica that has missed a split has other writes, and may have more. So all nodes are asked.
/// </summary>
internal sealed class LeftBehindQuery(GatewayServices core, OperationQueries operations)
{
    private static readonly TimeSpan s_nodeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns a page of these writes.</summary>
    public async Task<GeoResult<LeftBehindPage>> ListAsync(RequestState scope, string operation, string? page, int rowsMax)
    {
        var known = await operations.GetAsync(scope, operation);
        if (!known.IsOk)
        {
            return scope.Fail<LeftBehindPage>(known.Error);
        }

        if (Open(page) is not { } at)
        {
            return scope.Fail<LeftBehindPage>(new(
                GeoErrorKind.Invalid, "bad-page", "the page token does not belong to this list, or was changed", "page"));
        }

        foreach (var (lost, _) in core.View.QuorumRecoveries.Where(
            pair => pair.Value.Operation == operation && pair.Key.CompareTo(at.Lost) >= 0))
        {
            var holders = core.View.LeftBehind.Where(pair => pair.Key.Range == lost && pair.Value.Writes > 0)
                .OrderByDescending(static pair => pair.Value.Writes).ThenBy(static pair => pair.Key.Node)
                .Select(static pair => pair.Key.Node).ToArray();
            if (holders.Length == 0)
            {
                continue;
            }

            at = at.Lost == lost ? at : new(lost, Key.Min, HlcTimestamp.Max);
            if (await AskAsync(scope, holders, at, rowsMax) is not { } rows)
            {
                return scope.Fail<LeftBehindPage>(new(
                    GeoErrorKind.RegionUnavailable, "node-unreachable",
                    $"the writes are on {string.Join(", ", holders.Select(core.View.NameOf))}, and none of these nodes answers",
                    RetryAfterMs: 1000));
            }

            if (!rows.IsEmpty)
            {
                return scope.Ok(new LeftBehindPage(
                    [.. rows.Select(found => Describe(found.Row, found.Node)).OfType<LeftBehindRow>()],
                    Seal(new(lost, rows[^1].Row.Key, rows[^1].Row.Version))));
            }
        }

        return scope.Ok(new LeftBehindPage([], null));
    }

    // Returns the rows up to the first point after which one of the nodes may have more. Null when no node answers.
    private async Task<ImmutableArray<(NodeId Node, FoundValue Row)>?> AskAsync(
        RequestState scope, NodeId[] holders, Position at, int rowsMax)
    {
        var timeout = scope.Remaining < s_nodeTimeout ? scope.Remaining : s_nodeTimeout;
        var request = new RangeOperation.ReadLeftBehind(at.Lost, at.Key, at.Version, rowsMax);
        var answers = holders.Where(core.Host.IsLive)
            .Select(node => (node, core.Host.CallAsync(node, SystemKeys.RangeId, request, timeout, scope.Cancellation))).ToArray();
        var found = new List<(NodeId Node, FoundValue Row)>();
        var (end, isAnswered) = ((FoundValue?)null, false);
        foreach (var (node, answer) in answers)
        {
            if (await answer is { Outcome: RangeOutcome.Scanned { Rows: var rows }, Path: var path })
            {
                scope.Cost.AddHops(path);
                isAnswered = true;
                found.AddRange(rows.Select(row => (node, row)));
                end = rows is [.., var last] && (end is null || Compare(last, end) < 0) ? last : end;
            }
        }

        return !isAnswered ? null :
        [
            .. found.Where(one => Compare(one.Row, end!) <= 0).OrderBy(static one => one.Row, Comparer<FoundValue>.Create(Compare))
                .DistinctBy(static one => (one.Row.Key, one.Row.Version)).Take(rowsMax),
        ];
    }

    // Orders by key, then from the latest version to the earliest.
    private static int Compare(FoundValue one, FoundValue other) => (one.Key, other.Version).CompareTo((other.Key, one.Version));

    // Skips entries of indexes, which follow from the rows, and rows of dropped tables.
    private LeftBehindRow? Describe(FoundValue found, NodeId node)
    {
        if (!TableKeys.TryDecodeRow(found.Key.Span, out var partition, out var index, out _) || index != TableKeys.PrimaryIndex
            || core.View.TableOf(partition)?.Info is not { } table)
        {
            return null;
        }

        var key = RowMapper.KeyOf(found.Key);
        return new(
            $"{table.Database}.{table.Spec.Name}", core.View.NameOf(node), key, found.Version, RowMapper.ToRow(table, key, found)?.Row);
    }

    private string Seal(Position at)
    {
        var writer = new CodecWriter();
        writer.WriteInt64(at.Lost.Value);
        writer.WriteKey(at.Key);
        writer.WriteTimestamp(at.Version);
        return SignedTokens.Seal(core.Host.TokenSecret.Span, writer.Written);
    }

    private Position? Open(string? page)
    {
        if (page is null)
        {
            return new(default, Key.Min, HlcTimestamp.Max);
        }

        if (!SignedTokens.TryOpen(core.Host.TokenSecret.Span, page, out var body))
        {
            return null;
        }

        try
        {
            var reader = new CodecReader(body);
            return new(new(reader.ReadInt64()), reader.ReadKey(), reader.ReadTimestamp());
        }
        catch (CodecException)
        {
            // The token was signed here, but for another purpose.
            return null;
        }
    }

    private readonly record struct Position(RangeId Lost, Key Key, HlcTimestamp Version);
}
