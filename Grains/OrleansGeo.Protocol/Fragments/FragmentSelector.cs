using OrleansGeo.Expressions;
using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>Applies a <see cref="ScanFragment"/> to the rows of one scan of a replica. Pure.</summary>
internal sealed class FragmentSelector : IRowSelector
{
    /// <summary>Test builds only: a fragment takes rows that are expired.</summary>
    public const string BugIgnoresExpiry = "fragments.ignores-expiry";

    // The work of expressions that takes as long as a step to the next key.
    private const int WorkBytesPerKey = 128;

    private readonly ScanFragment _fragment;
    private readonly HlcTimestamp _at;
    private readonly long _bytesMax;
    private readonly StoredColumns _columns;
    private readonly ConditionTest? _conditions;
    private readonly RowExpiry? _expiry;
    private readonly int _weight;
    private readonly CodecWriter _projected = new(0);
    private FragmentRun<MvccRow>? _run;
    private bool _isCompiled;
    private int _skipped;
    private HlcTimestamp _lastExpired;
    private ExpiringRow? _firstToExpire;

    /// <summary>Prepares a scan at a timestamp. It ends when its groups or top rows have <paramref name="bytesMax"/>.</summary>
    public FragmentSelector(ScanFragment fragment, HlcTimestamp at, long bytesMax)
    {
        (_fragment, _at, _bytesMax) = (fragment, at, bytesMax);
        _expiry = PlantedBug.Is(BugIgnoresExpiry) ? null : fragment.Expiry;
        _columns = new(_expiry is null ? fragment.Columns : fragment.Columns.Add(_expiry.Source));
        _conditions = fragment.Checks.IsEmpty ? null : new(fragment.Checks, check => _columns.Read(check.ColumnId));
        _weight = 1 + (_conditions?.Comparisons ?? 0) + ((fragment.Program?.Length ?? 0) / WorkBytesPerKey);
    }

    public bool IsFull => _skipped >= _fragment.SkippedMax || _run?.Bytes >= _bytesMax;

    public bool Reduces => _fragment.Reduces;

    /// <summary>True if the answer takes too long to make for the node's thread.</summary>
    public bool HasLargeResult => _run?.Bytes > 32 << 10;

    /// <summary>The rows that the scan returns besides those that it has taken.</summary>
    public IEnumerable<MvccRow> TopRows => _run?.TopRows ?? [];

    public bool Takes(ReadOnlySpan<byte> prefix, HlcTimestamp version, ref ReadOnlySpan<byte> value, ref long work)
    {
        _columns.Load(prefix[1..], value, isEscaped: true);
        work *= _weight;
        var decision = _conditions?.Holds() == false ? RowDecision.Drop : EvaluateIfAlive(prefix, version, ref work);
        if (decision != RowDecision.Drop && _fragment.Projects)
        {
            value = _columns.Project(_projected);
        }

        if (decision == RowDecision.Keep)
        {
            _run!.Keep(new(MvccKey.DecodeKey(prefix), version, value.ToArray()), prefix.Length + value.Length);
        }

        _skipped += decision == RowDecision.Return ? 0 : 1;
        return decision == RowDecision.Return;
    }

    /// <summary>Returns the result for the rows so far.</summary>
    /// <param name="scan">The scan of the part of the span that is in this range.</param>
    /// <param name="asked">The span of the request.</param>
    public FragmentResult ResultOf(RowScan scan, KeySpan asked) =>
        new(_run?.EncodeGroups(), _skipped, HlcTimestamp.Later(scan.UnchangedSince, _lastExpired), scan.Whole == asked)
        {
            FirstToExpire = _firstToExpire,
        };

    private RowDecision EvaluateIfAlive(ReadOnlySpan<byte> prefix, HlcTimestamp version, ref long work)
    {
        var expiresAt = _expiry?.ExpiresAt(_columns.Read(_fragment.Columns.Length), version) ?? HlcTimestamp.Max;
        if (expiresAt <= _at)
        {
            _lastExpired = HlcTimestamp.Later(_lastExpired, expiresAt);
            return RowDecision.Drop;
        }

        var decision = Evaluate(ref work);
        if (expiresAt < (_firstToExpire?.At ?? HlcTimestamp.Max) && _run?.IsFilteredOut != true)
        {
            _firstToExpire = new(MvccKey.DecodeKey(prefix), expiresAt);
        }

        return decision;
    }

    private RowDecision Evaluate(ref long work)
    {
        // The first row compiles the program, because a costly scan is not on the node's thread by then.
        if (!_isCompiled)
        {
            (_run, _isCompiled) = (Compile(), true);
        }

        if (_run is not { } run)
        {
            return RowDecision.Return;
        }

        var before = run.WorkBytes;
        var decision = run.Evaluate();
        work += (run.WorkBytes - before) / WorkBytesPerKey;
        return decision;
    }

    private FragmentRun<MvccRow>? Compile()
    {
        try
        {
            return _fragment.Program is { } bytes && Fragment.Decode(bytes) is var program
                ? new(program, slot => _columns.ReaderOf(slot, StoredType.Declared(program.Inputs[slot])))
                : null;
        }
        catch (Exception)
        {
            // No program may stop a replica. The caller evaluates the rows itself.
            return null;
        }
    }
}
