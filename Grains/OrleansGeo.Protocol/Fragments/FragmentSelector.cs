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
    private const int ShortProgramBytes = 2 << 10;

    // One has the stored row, and one its projection.
    private const long BuffersOfRow = 2;

    private readonly ScanFragment _fragment;
    private readonly HlcTimestamp _at;
    private readonly MvccScanLimits _limits;
    private readonly StoredColumns _columns;
    private readonly ConditionTest? _conditions;
    private readonly RowExpiry? _expiry;
    private readonly int _weight;
    private readonly CodecWriter _projected = new(0);
    private readonly CodecWriter _key = new(0);
    private readonly ScanBatchWriter? _batches;
    private FragmentRun<MvccRow>? _run;
    private bool _isCompiled;
    private int _skipped;
    private int _largestRowBytes;
    private HlcTimestamp _lastExpired;
    private ExpiringRow? _firstToExpire;

    /// <summary>Prepares a scan at a timestamp. It ends when its batches, groups or top rows have reached the limits.</summary>
    public FragmentSelector(ScanFragment fragment, HlcTimestamp at, MvccScanLimits limits)
    {
        (_fragment, _at, _limits) = (fragment, at, limits);

        // Top rows are merged with the others by their keys.
        _batches = fragment is { InBatches: true, Reduces: false } ? new() : null;
        _expiry = PlantedBug.Is(BugIgnoresExpiry) ? null : fragment.Expiry;
        _columns = new(_expiry is null ? fragment.Columns : fragment.Columns.Add(_expiry.Source));
        _conditions = fragment.Checks.IsEmpty ? null : new(fragment.Checks, check => _columns.Read(check.ColumnId));
        _weight = 1 + (_conditions?.Comparisons ?? 0) + ((fragment.Program?.Length ?? 0) / WorkBytesPerKey);
    }

    public bool IsFull => _skipped >= _fragment.SkippedMax || _run?.Bytes >= _limits.BytesMax
        || (_batches is { } batches && (batches.Rows >= _limits.RowsMax || batches.Bytes >= _limits.BytesMax));

    /// <summary>The memory of the rows that it keeps, and of its buffers.</summary>
    public long Bytes => (_run?.Bytes ?? 0) + (_batches?.Bytes ?? 0) + (BuffersOfRow * _largestRowBytes);

    /// <summary>The share of its limits that the answer has reached; 1 or more if it is full.</summary>
    public double Fill => Math.Max(
        Math.Max((double)_skipped / _fragment.SkippedMax, (double)(_batches?.Rows ?? 0) / _limits.RowsMax),
        (double)Math.Max(_run?.Bytes ?? 0, _batches?.Bytes ?? 0) / _limits.BytesMax);

    /// <summary>True if <see cref="Absorb"/> may add later rows.</summary>
    public bool CanAbsorb => _fragment.InBatches && _run?.HasEndedGroups != true;

    /// <summary>True if a part of the scan would spend more time on compiling the program than on its rows.</summary>
    public bool IsSlowToCompile => _fragment.Program?.Length > ShortProgramBytes || _run is { HasBuiltPattern: true };

    public bool Reduces => _fragment.Reduces;

    /// <summary>True if the answer takes too long to make for the node's thread.</summary>
    public bool HasLargeResult => _run?.Bytes > 32 << 10;

    /// <summary>The rows that the scan returns besides those that it has taken.</summary>
    public IEnumerable<MvccRow> TopRows => _run?.TopRows ?? [];

    public bool Takes(scoped in ScannedRow row, out ReadOnlySpan<byte> value, scoped ref long work)
    {
        _columns.Load(row);
        _largestRowBytes = Math.Max(_largestRowBytes, row.Stored.Length);
        work *= _weight;
        var decision = _conditions?.Holds() == false ? RowDecision.Drop
            : _expiry is null ? Evaluate(ref work) : EvaluateIfAlive(row, ref work);
        value = decision == RowDecision.Drop ? [] : _fragment.Projects ? _columns.Project(_projected) : row.ValueIn(_projected);
        if (decision == RowDecision.Keep)
        {
            var key = row.CopyKey();
            _run!.Keep(new(key, row.Version, value.ToArray()), key.Length + value.Length);
        }

        if (decision != RowDecision.Return)
        {
            _skipped++;
            return false;
        }

        _batches?.Add(row.KeyIn(_key), value);
        return _batches is null;
    }

    /// <summary>Returns a selector for a later part of the same scan.</summary>
    public FragmentSelector CreatePart() => new(_fragment, _at, _limits);

    /// <summary>Adds the result of the part that follows. Neither selector may get further rows.</summary>
    public void Absorb(FragmentSelector later)
    {
        _batches?.Add(later._batches!);
        if (later._run is { } run)
        {
            _run?.Absorb(run);
            _run ??= run;
        }

        (_skipped, _lastExpired) = (_skipped + later._skipped, HlcTimestamp.Later(_lastExpired, later._lastExpired));
        _firstToExpire = later._firstToExpire?.At < (_firstToExpire?.At ?? HlcTimestamp.Max) ? later._firstToExpire : _firstToExpire;
    }

    /// <summary>Returns the result for the rows so far.</summary>
    /// <param name="scan">The scan of the part of the span that is in this range.</param>
    /// <param name="asked">The span of the request.</param>
    public FragmentResult ResultOf(RowScan scan, KeySpan asked) =>
        new(_run?.EncodeGroups(), _skipped, HlcTimestamp.Later(scan.UnchangedSince, _lastExpired), scan.Whole == asked)
        {
            FirstToExpire = _firstToExpire,
            Batches = _batches?.Finish() ?? [],
        };

    private RowDecision EvaluateIfAlive(in ScannedRow row, ref long work)
    {
        var expiresAt = _expiry!.ExpiresAt(_columns.Read(_fragment.Columns.Length), row.Version);
        if (expiresAt <= _at)
        {
            _lastExpired = HlcTimestamp.Later(_lastExpired, expiresAt);
            return RowDecision.Drop;
        }

        var decision = Evaluate(ref work);
        if (expiresAt < (_firstToExpire?.At ?? HlcTimestamp.Max) && _run?.IsFilteredOut != true)
        {
            _firstToExpire = new(row.CopyKey(), expiresAt);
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
