namespace OrleansGeo.Schema.Verification;

/// <summary>
/// Compares the replicas of the keys of one range, piece by piece. One replica chooses the end and the timestamps of a piece, and the
/// others compute the digest of the same <see cref="DigestScope"/>. No replica keeps anything between two pieces, and each piece is routed
/// by its key. So the range may be split, merged or moved meanwhile. See docs/adr/0036.
/// </summary>
internal sealed class RangeComparison(GatewayServices core, KnownDifferences known, RangeDescriptor listed, VersionPosition from)
{
    // About three seconds. A replica follows the closed timestamps of its leader within a fraction of a second.
    private const int RoundsMax = 28;

    // A range without a leader, or with an old intent, has no newer timestamp at which its replicas can be compared.
    private const long AgeMaxMs = 30_000;

    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<(RangeId Range, NodeId Node), ReplicaFinding> _findings = [];
    private readonly SortedSet<NodeId> _skipped = [];
    private bool _isWhole = from == VersionPosition.Before(listed.Span.Start);

    /// <summary>The position at which the next piece begins.</summary>
    public VersionPosition Position { get; private set; } = from;

    public bool IsDone => Position.Key >= listed.Span.End;

    /// <summary>The size of the pieces so far, on one replica.</summary>
    public long Bytes { get; private set; }

    public IEnumerable<ReplicaFinding> Findings => _findings.Values;

    /// <summary>Compares the next piece. If the deadline passes before, the position stays.</summary>
    public async Task StepAsync(RequestState scope)
    {
        var (before, since) = (Position, HlcTimestamp.Zero);
        for (var round = 0; Position == before && !scope.IsOver; round++)
        {
            if (round > 0)
            {
                await core.BackOffAsync(scope, round);
            }

            if (core.Router.IsDropped(core.View, Position.Key))
            {
                Position = VersionPosition.Before(listed.Span.End);
            }
            else
            {
                since = await TryPieceAsync(scope, core.Router.Find(core.View, Position.Key) ?? listed, since, round);
            }
        }
    }

    // Returns the oldest timestamp for the next attempt: a replica may have collected versions that the first one still has.
    private async Task<HlcTimestamp> TryPieceAsync(RequestState scope, RangeDescriptor range, HlcTimestamp since, int round)
    {
        var replicas = ReplicasOf(range);
        var end = VersionPosition.Before(range.Span.Intersect(listed.Span).End);
        var first = replicas.Count == 0 ? NodeId.None : replicas[round % replicas.Count];
        var isLast = round >= RoundsMax || !first.IsSome;
        RangeOutcome? answer = null;
        if (first.IsSome)
        {
            answer = await AskAsync(scope, range, first, new(new(Position, end, since, HlcTimestamp.Max), true));
        }

        if (answer is not RangeOutcome.Digested piece)
        {
            if (isLast && !scope.IsOver)
            {
                Finish(range, end, 0, [.. replicas.Select(static node => (node, (RangeOutcome?)null))]);
            }

            return since;
        }

        var others = await Task.WhenAll(replicas.Where(node => node != first).Select(node => FollowAsync(scope, range, node, piece)));
        if (!scope.IsOver && (isLast || !others.Any(static other => other.Answer is RangeOutcome.TooOld or RangeOutcome.Moved)))
        {
            if (core.Host.Clock.WallMillis - piece.Scope.At.WallMillis > AgeMaxMs)
            {
                _findings.TryAdd((range.Id, first), FindingOf(range, first, ReplicaFinding.Behind));
            }

            Finish(range, piece.Scope.To, piece.Bytes, [(first, piece), .. others]);
        }

        return others.Select(other => (other.Answer as RangeOutcome.TooOld)?.Oldest ?? since).Aggregate(since, HlcTimestamp.Later);
    }

    // If no digest is shared by more than half of the replicas, it is unknown which of them are wrong.
    private static List<NodeId> Outliers(List<(NodeId Node, (long Bytes, long Checksum) Digest)> digests) =>
    [
        .. digests.Where(one => 2 * digests.Count(other => other.Digest == one.Digest) <= digests.Count).Select(static one => one.Node),
    ];

    private IEnumerable<NodeId> MembersWithData(RangeDescriptor range) =>
        core.View.StayingMembers(range).Where(node => !range.Configuration.IsWitness(node));

    // The leaseholder is first, because it has the newest resolved timestamp.
    private List<NodeId> ReplicasOf(RangeDescriptor range)
    {
        foreach (var node in MembersWithData(range).Where(node => !core.Host.IsLive(node)))
        {
            Skip(range, node);
        }

        var leaseholder = core.LeaseholderHint(range.Id);
        return [.. MembersWithData(range).Where(node => !_skipped.Contains(node)).OrderBy(node => node != leaseholder)];
    }

    private async Task<(NodeId Node, RangeOutcome? Answer)> FollowAsync(
        RequestState scope, RangeDescriptor range, NodeId node, RangeOutcome.Digested piece)
    {
        for (var round = 0; ; round++)
        {
            var answer = await AskAsync(scope, range, node, new(piece.Scope, false));
            if (answer is not (RangeOutcome.TooFresh or RangeOutcome.NoReplica) || round >= RoundsMax || scope.IsOver)
            {
                return (node, answer);
            }

            await core.BackOffAsync(scope, round);
        }
    }

    private async Task<RangeOutcome?> AskAsync(RequestState scope, RangeDescriptor range, NodeId node, RangeOperation.Digest digest)
    {
        var timeout = TimeSpan.FromTicks(Math.Clamp(scope.Remaining.Ticks, TimeSpan.TicksPerMillisecond, s_callTimeout.Ticks));
        var answer = (await core.Host.CallAsync(node, range.Id, digest, timeout, scope.Cancellation)).Outcome;
        if (answer is RangeOutcome.Moved moved)
        {
            core.Router.Learn(core.View, moved);
        }
        else if (answer is null && !scope.IsOver)
        {
            Skip(range, node);
        }

        return answer;
    }

    private void Finish(RangeDescriptor range, VersionPosition end, long bytes, (NodeId Node, RangeOutcome? Answer)[] answers)
    {
        var digests = new List<(NodeId, (long, long))>();
        foreach (var (node, answer) in answers)
        {
            if (answer is RangeOutcome.Digested digest)
            {
                digests.Add((node, (digest.Bytes, digest.Checksum)));
            }
            else
            {
                Skip(range, node);
            }
        }

        var differing = Outliers(digests).FindAll(node => !Differs(range.Id, node));
        foreach (var node in differing)
        {
            _findings[(range.Id, node)] = FindingOf(range, node, ReplicaFinding.Differs);
            known.Add(range.Span, node);
        }

        core.Host.NoteCompared(range, bytes, differing);
        (Position, Bytes, _isWhole) = (end, Bytes + bytes, _isWhole && range.Span == listed.Span && _skipped.Count == 0);
        if (IsDone && _isWhole)
        {
            known.Forget(range.Span, node => !Differs(range.Id, node));
        }
    }

    // Waiting for the replica in every piece would take too long.
    private void Skip(RangeDescriptor range, NodeId node)
    {
        if (_skipped.Add(node))
        {
            var problem = core.Host.IsLive(node) ? ReplicaFinding.Behind : ReplicaFinding.Down;
            _findings.TryAdd((range.Id, node), FindingOf(range, node, problem));
        }
    }

    private bool Differs(RangeId range, NodeId node) => _findings.GetValueOrDefault((range, node))?.Problem == ReplicaFinding.Differs;

    private ReplicaFinding FindingOf(RangeDescriptor range, NodeId node, string problem) =>
        new(range.Id.Value, core.View.OwnerNameOf(range), core.View.NameOf(node), problem);
}
