using System.Runtime.CompilerServices;

namespace OrleansGeo.Localities;

/// <summary>The keys of a request that one range holds, as far as is known.</summary>
/// <param name="Range">The range.</param>
/// <param name="Positions">Their positions in the request, ascending.</param>
internal sealed record KeyPart(RangeDescriptor Range, List<int> Positions)
{
    /// <summary>A range has found the stored rows of this request too large, so the keys were divided.</summary>
    public bool IsHeavy { get; init; }

    /// <summary>Returns the items at these positions.</summary>
    public ImmutableArray<T> Of<T>(IReadOnlyList<T> all)
    {
        var part = ImmutableArray.CreateBuilder<T>(Positions.Count);
        foreach (var position in Positions)
        {
            part.Add(all[position]);
        }

        return part.MoveToImmutable();
    }
}

/// <summary>Groups keys by range, and asks all ranges at once. Keys whose range has changed meanwhile are grouped again.</summary>
internal static class KeysByRange
{
    /// <summary>Test builds only: keys of several groups are sent together after their ranges were merged.</summary>
    public const string BugJoinsGroups = "merges.joins-groups";

    /// <summary>Test builds only: after a split, an attempt without an answer counts as not executed.</summary>
    public const string BugForgetsOpenAttempt = "gateway.forgets-open-attempt";

    // Up to this number of groups, a linear search replaces the dictionary.
    private const int FewParts = 8;

    /// <summary>
    /// Groups keys by range, in the order of their first positions. If a range is not known, this node's directory is refreshed. If only
    /// local replicas may be asked, the result is null without an error instead.
    /// </summary>
    public static async ValueTask<(List<KeyPart>? Parts, GeoError? Error)> ByRangeAsync(
        GatewayServices core, RequestState scope, IReadOnlyList<Key> keys, IEnumerable<int> positions, bool localOnly = false)
    {
        var wanted = positions as int[] ?? [.. positions];
        while (true)
        {
            if (TryPart(core, keys, wanted) is { } parts)
            {
                return (parts, null);
            }

            if (localOnly)
            {
                return (null, null);
            }

            if (await MissingRanges.AwaitAsync(core, scope, FirstWithoutRange(core, keys, wanted)) is { } error)
            {
                return (null, error);
            }
        }
    }

    private static Key FirstWithoutRange(GatewayServices core, IReadOnlyList<Key> keys, int[] positions) =>
        positions.Select(position => keys[position]).First(key => core.Router.Find(core.View, key) is null);

    /// <summary>
    /// Asks every range about its keys, and passes each answer on with its group. Returns null when all have answered, else the first
    /// error, after all calls have ended. Only the hops of the slowest call count. With <paramref name="large"/>, only its keys are sent,
    /// a range may get several calls, and only some calls run at a time. With <paramref name="readsRows"/>, keys whose rows are too large
    /// for one answer are read in parts, one after the other. With <paramref name="positions"/>, only those keys are sent.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public static async ValueTask<GeoError?> AskAsync(
        GatewayServices core, RequestState scope, IReadOnlyList<Key> keys, Func<KeyPart, RangeOperation> ask,
        Action<KeyPart, CallEnd> answered, LargePlan? large = null, bool readsRows = false, int[]? positions = null)
    {
        var (first, count) = (large?.Positions ?? Range.All).GetOffsetAndLength(keys.Count);
        List<IEnumerable<int>> open = count == 0 ? [] : [positions ?? Enumerable.Range(first, count)];
        GeoError? failed = null;
        HashSet<int>? mayBeWritten = null;
        var isHeavy = false;
        while (open.Count > 0 && failed is null)
        {
            // Groups are only divided, never joined, even if their ranges were merged. A range recognises a repeated write of intents by
            // its first key, so an earlier copy must have had all its keys.
            var parts = new List<KeyPart>();
            foreach (var group in PlantedBug.Is(BugJoinsGroups) ? [open.SelectMany(static group => group)] : open)
            {
                var (divided, missing) = await ByRangeAsync(core, scope, keys, group);
                if (divided is null)
                {
                    // The caller may take a removed table for proof that nothing was written.
                    return mayBeWritten is null ? missing : MissingRanges.NotFoundInTime;
                }

                parts.AddRange(large is null ? divided : divided.SelectMany(large.Divide));
            }

            parts = isHeavy ? parts.ConvertAll(static part => part with { IsHeavy = true }) : parts;
            open.Clear();
            var atOnce = isHeavy && readsRows ? 1 : large?.CallsAtOnce(parts.Count) ?? int.MaxValue;
            var scopes = new RequestState[Math.Min(parts.Count, atOnce)];
            var calls = new Task<CallEnd>[parts.Count];
            for (var i = 0; i < calls.Length; i++)
            {
                var (fork, route) = (scopes[i % scopes.Length] ??= scope.Fork(), keys[parts[i].Positions[0]]);
                calls[i] = i < scopes.Length
                    ? core.AskAsync(fork, route, ask(parts[i]))
                    : AskAfterAsync(calls, i - scopes.Length, core, fork, route, ask(parts[i]));
            }

            for (var i = 0; i < calls.Length; i++)
            {
                // An open attempt stays open when its keys are sent again in other groups.
                var end = await calls[i];
                end = end with { IsOpen = end.IsOpen || mayBeWritten?.Contains(parts[i].Positions[0]) == true };
                if (end.Outcome is RangeOutcome.Moved or RangeOutcome.TooHeavy && !scope.IsOver && scope.ShorterRead?.Ends(end) != true)
                {
                    if (end.IsOpen && !PlantedBug.Is(BugForgetsOpenAttempt))
                    {
                        (mayBeWritten ??= []).UnionWith(parts[i].Positions);
                    }

                    isHeavy |= end.Outcome is RangeOutcome.TooHeavy;
                    open.AddRange(Regroup(parts[i].Positions, end.Outcome));
                    continue;
                }

                failed ??= end.Error;
                answered(parts[i], end);
            }

            scope.Join(scopes);
        }

        return failed;
    }

    private static IEnumerable<IEnumerable<int>> Regroup(List<int> positions, RangeOutcome outcome) =>
        outcome is RangeOutcome.TooHeavy heavy ? positions.Chunk(Math.Clamp(positions.Count / 2, 1, heavy.Keys)) : [positions];

    // After one part has failed, the attempt cannot commit. So the parts that are left end without an outcome and without an error.
    private static async Task<CallEnd> AskAfterAsync(
        Task<CallEnd>[] calls, int before, GatewayServices core, RequestState scope, Key route, RangeOperation operation)
    {
        // A replica on this node may answer before the later calls exist.
        await calls[before];
        var hasFailed = Array.Exists(calls, static call => call is { IsCompletedSuccessfully: true }
            && call.Result.Outcome is not (RangeOutcome.IntentsWritten or RangeOutcome.Found or RangeOutcome.TransactionalRows
                or RangeOutcome.Moved or RangeOutcome.TooHeavy));
        if (hasFailed)
        {
            return default;
        }

        return await core.AskAsync(scope, route, operation);
    }

    /// <summary>Groups keys by range, in the order of their first positions. Returns null if a range is not known.</summary>
    public static List<KeyPart>? TryPart(GatewayServices core, IReadOnlyList<Key> keys, int[] positions)
    {
        var (parts, view) = (new List<KeyPart>(), core.View);
        Dictionary<RangeId, KeyPart>? byRange = null;
        foreach (var position in positions)
        {
            if (core.Router.Find(view, keys[position]) is not { } range)
            {
                return null;
            }

            var part = byRange is null ? Among(parts, range.Id) : byRange.GetValueOrDefault(range.Id);
            if (part is null)
            {
                parts.Add(part = new(range, new(parts.Count == 0 ? positions.Length : 0)));
                byRange?.Add(range.Id, part);
                if (parts.Count == FewParts)
                {
                    byRange = parts.ToDictionary(static known => known.Range.Id);
                }
            }

            part.Positions.Add(position);
        }

        return parts;
    }

    private static KeyPart? Among(List<KeyPart> parts, RangeId range)
    {
        foreach (var part in parts)
        {
            if (part.Range.Id == range)
            {
                return part;
            }
        }

        return null;
    }
}
