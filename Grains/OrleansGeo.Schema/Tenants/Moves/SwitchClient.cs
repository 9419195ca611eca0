namespace OrleansGeo.Schema.Tenants;

/// <summary>The owner of a switch in all ranges of some spans; see <see cref="SwitchState"/>.</summary>
internal sealed class SwitchClient(MoveCalls calls, KeySpan[] spans)
{
    private const int PauseMsMax = 2_000;
    private const int EntryBytesMax = 256 << 10;
    private const int EntriesAtOnce = 8;

    private static readonly TimeSpan s_drainMax = TimeSpan.FromMilliseconds(600);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private readonly GatewayServices _core = calls.Core;
    private Dictionary<Key, KeyWrite> _unsent = [];
    private long _unsentBytes;
    private SwitchTicket _ticket = new((long)calls.Core.Host.Prng.NextUInt64(), HlcTimestamp.Zero, Round: 0);
    private SwitchStep.Pause? _pause;
    private bool _hasBegun;

    /// <summary>The memory of the writes that wait for <see cref="SendAsync"/>.</summary>
    public static long UnsentBytesMax => 4 * EntriesAtOnce * EntryBytesMax;

    public bool MustSend => _unsentBytes >= EntriesAtOnce * EntryBytesMax || _unsent.Count >= EntriesAtOnce * _core.Host.SwitchKeysMax;

    private KeySpan[] Paused => _pause?.Row is { } row ? [.. spans, KeySpan.Of(row)] : [];

    /// <summary>Returns false if a range has another switch. Afterwards, the clock of this node is above all beginnings.</summary>
    public async Task<bool> TryBeginAsync()
    {
        var isFree = true;
        await calls.AskAsync(spans, new SwitchStep.Begin(_ticket.Id).In, outcome =>
        {
            isFree &= outcome is not RangeOutcome.ConditionChecked;
            _ticket = _ticket with { BegunBy = HlcTimestamp.Later(_ticket.BegunBy, (outcome as RangeOutcome.SwitchBegun)?.At ?? default) };
            return outcome is RangeOutcome.ConditionChecked
                || (outcome is RangeOutcome.SwitchBegun begun && _core.Host.TryObserve(begun.At));
        });
        return _hasBegun = isFree;
    }

    /// <summary>Adds a change of the prepared writes, in place of an unsent one of its key.</summary>
    public void Add(KeyWrite write) => (_unsent[write.Key], _unsentBytes) = (write, _unsentBytes + write.Bytes);

    /// <summary>Sends the added changes as the next round.</summary>
    public async Task SendAsync()
    {
        if (_unsent.Count == 0)
        {
            return;
        }

        var (unsent, ticket) = (_unsent, _ticket = _ticket with { Round = _ticket.Round + 1 });
        (_unsent, _unsentBytes) = ([], 0);
        var entries = await _core.RunAsync(unsent.Count > KeySteps.RowsOnThreadMax, () => Divide(unsent.Values));
        var isKept = true;
        await calls.AskAsync([.. entries.Keys], Ask, outcome =>
        {
            isKept &= outcome is not RangeOutcome.ConditionChecked { Holds: false, MayHoldLater: false };
            return outcome is RangeOutcome.ConditionChecked { MayHoldLater: false };
        });
        if (!isKept)
        {
            throw new MoveStoppedException(null);
        }

        RangeOperation Ask(KeySpan span) => new SwitchStep.Prepare(
            ticket, [.. entries.First(entry => entry.Key.Contains(span.Start)).Value.Where(write => span.Contains(write.Key))]).In(span);
    }

    /// <summary>Shows the ranges that the owner is alive. Returns false if one of them has dropped the switch.</summary>
    public async Task<bool> KeepAliveAsync()
    {
        var isKept = true;
        await SpansByRange.AskAsync(
            _core, _core.Host.NewRequest(s_timeout), _hasBegun ? spans : [], new SwitchStep.Prepare(_ticket, []).In,
            end => isKept &= end.Outcome is not RangeOutcome.ConditionChecked { Holds: false });
        return isKept;
    }

    /// <summary>Makes new writers of the prepared keys and of a row wait. Returns false if the earlier ones have not ended soon.</summary>
    public async Task<bool> TryPauseAsync(Key row)
    {
        // A transaction that begins before the pause has arrived everywhere must be able to finish.
        var rttMicros = _core.View.RangesByStart.Values.Where(range => Array.Exists(spans, span => span.Contains(range.Span.Start)))
            .Select(range => _core.LeaseholderHint(range.Id)).Where(static node => node.IsSome)
            .Select(_core.RttMicros).DefaultIfEmpty().Max();
        var (began, margin) = (_core.Host.Time.GetTimestamp(), s_poll + TimeSpan.FromMicroseconds(rttMicros / 2));
        var pause = _pause = new(_ticket.Id, _core.Host.Clock.AddMillis((long)margin.TotalMilliseconds), PauseMsMax, row);
        while (true)
        {
            var isIdle = _core.Host.Time.GetElapsedTime(began) >= margin;
            await calls.AskAsync(Paused, pause.In, outcome =>
            {
                isIdle &= outcome is RangeOutcome.ConditionChecked { Holds: true };
                return outcome is RangeOutcome.ConditionChecked;
            });
            if (isIdle || _core.Host.Time.GetElapsedTime(began) > s_drainMax + (2 * margin))
            {
                return isIdle;
            }

            await calls.PauseAsync(s_poll);
        }
    }

    /// <summary>Ends the pause. A range that does not get the message ends it a moment later.</summary>
    public void Resume()
    {
        if (_pause is { } pause)
        {
            var scope = _core.Host.NewRequest(s_timeout);
            _ = SpansByRange.AskAsync(_core, scope, Paused, (pause with { Ms = 0 }).In, static _ => { });
            _pause = null;
        }
    }

    /// <summary>Returns the writes that lock the switch in all ranges, as this node knows them.</summary>
    public async Task<ImmutableArray<KeyWrite>> LocksAsync()
    {
        var locks = ImmutableArray.CreateBuilder<KeyWrite>();
        foreach (var span in spans)
        {
            List<RangeDescriptor> ranges = [];
            while (!_core.Router.TryCover(_core.View, span, out ranges))
            {
                await calls.RepeatAsync(async scope => (await SpansByRange.CoverAsync(_core, scope, span)).Error);
            }

            // A descriptor from before a split may overlap its neighbour. Its lock is then refused.
            locks.AddRange(ranges.Select(range => new SwitchLock(_ticket, range.Span).ToWrite()));
        }

        return [.. locks.DistinctBy(static write => write.Key)];
    }

    /// <summary>Drops the switch, unless it was committed. A range that is not reached does so when its owner has been silent.</summary>
    public async Task DropAsync()
    {
        var (scope, isLocked) = (_core.Host.NewRequest(s_timeout), true);
        for (var round = 0; isLocked && !scope.IsOver; round++)
        {
            isLocked = false;
            await SpansByRange.AskAsync(
                _core, scope, spans, new SwitchStep.Drop(_ticket.Id).In,
                end => isLocked |= end.Outcome is RangeOutcome.ConditionChecked { MayHoldLater: true });
            await _core.BackOffAsync(scope, round);
        }
    }

    // Each group is within one partition, and becomes one log entry unless its span has several ranges.
    private Dictionary<KeySpan, List<KeyWrite>> Divide(IEnumerable<KeyWrite> writes)
    {
        var (groups, bytes) = (new List<List<KeyWrite>>(), 0L);
        foreach (var write in writes.OrderBy(static write => write.Key))
        {
            if (groups is not [.., var last] || last.Count >= _core.Host.SwitchKeysMax || bytes + write.Bytes > EntryBytesMax
                || TableKeys.TableOf(last[0].Key.Span) != TableKeys.TableOf(write.Key.Span))
            {
                groups.Add([]);
                bytes = 0;
            }

            groups[^1].Add(write);
            bytes += write.Bytes;
        }

        return groups.ToDictionary(static group => new KeySpan(group[0].Key, group[^1].Key.Successor));
    }
}
