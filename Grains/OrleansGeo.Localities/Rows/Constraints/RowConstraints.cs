using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>
/// Enforces the declared types and checks of a table, including those that are being added. Pure, and any thread may use it.
/// <para>
/// <see cref="RowMapper"/> tests what a write shows by itself: all of a put or insert, and the values of a merge. Only a merge or increment
/// for which <see cref="NeedsStoredRow(RowWrite)"/> is true must be read first, and be tested by <see cref="TestResult"/>. A write is
/// not tested for a check whose columns it leaves alone, because that check has the same result as before.
/// </para>
/// </summary>
internal sealed class RowConstraints
{
    /// <summary>Test builds only: a check holds for new writes only when the existing rows have been tested.</summary>
    public const string BugIgnoresPendingChecks = "checks.ignores-pending";

    /// <summary>Test builds only: the row that results from a merge or increment is not tested.</summary>
    public const string BugSkipsResults = "checks.skips-results";

    private const int CheapChecksCharsMax = 400;

    // Assignments read nothing from a context, and only add up their work in it.
    private static EvaluationContext Context => s_context ??= new();

    [ThreadStatic]
    private static EvaluationContext? s_context;

    private readonly RowLayout _layout;
    private readonly CompiledCheck[] _checks;
    private readonly bool[] _hasLimits;
    private readonly Datum[] _sumsMax;
    private readonly int _changing = -1;
    private readonly StoredType? _nextType;

    internal RowConstraints(RowLayout layout)
    {
        var (table, spec) = (layout.Table, layout.Table.Spec);
        var pending = PlantedBug.Is(BugIgnoresPendingChecks) ? [] : table.PendingChecks.Select(static one => one.Check);
        var own = BindChecks(spec, spec.Checks.Concat(pending)).ToLookup(check => IsCalling(check, spec));
        var checks = own[false].Select(check => new CompiledCheck(check, spec));
        if (table.PendingType is { } next)
        {
            _changing = table.ColumnIds.IndexOf(next.ColumnId);
            var later = spec with { Columns = spec.Columns.SetItem(_changing, next.ApplyTo(spec.Columns[_changing])) };
            later = TableExpressions.Follow(spec, later, TableExpressions.WithTypesOf(later));
            _nextType = RowLayout.TypeOf(later.Columns[_changing]);
            checks = checks.Concat(BindChecks(later, later.Checks).Where(check => !IsCalling(check, later))
                .Select(check => new CompiledCheck(check, later)).Where(one => one.Positions.Contains(_changing)));
        }

        _checks = [.. checks];
        Calling = own[true].Any() || layout.HasCallingRules ? new(layout, [.. own[true]]) : null;
        _hasLimits = [.. layout.Types.Select((type, position) => type.HasLimits || position == _changing)];
        Generated = GeneratedColumns.Of(layout);
        (_layout, IsEmpty) = (layout, _checks.Length == 0 && !_hasLimits.Contains(true) && Generated is null);
        AreCostly = !Array.TrueForAll(_checks, static check => check.HasFixedCost) || Generated is { HasFixedCost: false }
            || spec.Columns.Sum(static column => column.GeneratedAs?.Length) > CheapChecksCharsMax
            || spec.Checks.Concat(pending).Sum(static check => check.Expression.Length)
            + layout.Types.Sum(static type => type.WithDomain.Domain?.AllChecks.Sum(static one => one.Text.Length)) > CheapChecksCharsMax;
        _sumsMax =
        [
            .. layout.Types.Select((type, position) => position == _changing || IsChecked(position) ? Datum.Null : SumBounds.MaxOf(type)),
        ];
    }

    private enum Change
    {
        None,
        Given,
        FromStored,

        // A sum that only the gateway can round or refuse.
        UnfittedSum,

        // A generated column with an input that changes.
        Generated,
    }

    /// <summary>True if every value of the stored types is allowed.</summary>
    public bool IsEmpty { get; }

    /// <summary>True if the checks of one row can take milliseconds. Several rows must then be tested beside the node's thread.</summary>
    public bool AreCostly { get; }

    /// <summary>Null if the table has no generated column.</summary>
    public GeneratedColumns? Generated { get; }

    /// <summary>The rules that this class cannot apply; null if the table has none.</summary>
    public CallingRules? Calling { get; }

    /// <summary>True if a check or a generated column uses the column at a position.</summary>
    public bool IsChecked(int position) => Array.Exists(_checks, check => check.Positions.Contains(position))
        || Generated?.DependentsOf(position).Any() == true || Calling?.Tests(position) == true;

    /// <summary>Tells if a check may have another result with the settings of a session than with the defaults.</summary>
    public bool DependOn(TimeSettings times)
    {
        foreach (var check in _checks)
        {
            if (check.DependsOn(times))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Tests a whole row for these checks again, with the settings of the session that writes it.</summary>
    public GeoError? CheckWith(TimeSettings times, Datum[] row)
    {
        var inputs = new CheckInputs(row.Length) { Times = times };
        return _checks.Where(check => check.DependsOn(times)).Select(check => check.Test(row, inputs)?.ToError(_layout.Table))
            .FirstOrDefault(static error => error is not null);
    }

    /// <summary>Tests an existing row for the type that a column is changing to, and for the checks of that column.</summary>
    public RowViolation? TestNextType(ReadOnlySpan<Datum> row) =>
        TestNextType(row[_changing]) ?? Test(row, check => check.Positions.Contains(_changing));

    /// <summary>Rounds the values of a whole row, given by position, to their types, adds the generated ones, and tests it.</summary>
    public RowViolation? FitRow(Span<Datum> row, ImmutableArray<Datum> spelledKey)
    {
        for (var position = 0; position < row.Length; position++)
        {
            var given = row[position];
            if (Assign(position, ref row[position]) is { } violation)
            {
                return violation;
            }

            // The row could not be found again under the key that its client knows.
            if (_hasLimits[position] && row[position] != given && _layout.KeyPositions.Contains(position))
            {
                return new(SqlStates.InvalidParameterValue, _layout.Column(position).Name, null)
                {
                    Message = $"a key is never rounded; send {row[position]}",
                };
            }
        }

        return Generated?.Fill(row, spelledKey) ?? Test(row, static _ => true);
    }

    /// <summary>Rounds the given values of a merge to their types, and tests the checks that need no other values.</summary>
    /// <param name="write">The merge.</param>
    /// <param name="values">Its values and its key, by position.</param>
    public RowViolation? FitMerge(RowWrite write, Span<Datum> values)
    {
        foreach (var position in _layout.ValuePositions)
        {
            if (Assign(position, ref values[position]) is { } violation)
            {
                return violation;
            }
        }

        var changes = ChangesOf(write);
        return Test(values, check => IsTouched(check, changes) && IsDecided(check, changes));
    }

    /// <summary>Returns the addition to a column with the bound of its type, if a range can then keep the sum within that type.</summary>
    public ColumnPatch Bound(int position, ColumnPatch addition) => BoundedSummand(position, addition.Value) is { } summand
        ? addition with { Value = summand, SumMax = _sumsMax[position] }
        : addition with { AllowsLongSum = _layout.Types[position] is { IsDeclared: true, Storage: DatumType.Decimal } };

    /// <summary>True if it depends on the stored row whether a write is allowed, or what it stores.</summary>
    /// <remarks>Only a sum can need the stored row for its type alone.</remarks>
    public bool NeedsStoredRow(RowWrite write) => !IsEmpty && KeepsColumns(write.Kind)
        && (write.Kind == WriteKind.Increment || _checks.Length > 0 || Generated is not null)
        && !UpsertMapper.IsWholeRow(_layout, write) && NeedsStoredRow(ChangesOf(write));

    /// <summary>Tests the row that results from a write, and rounds its sums and computes its generated columns.</summary>
    /// <param name="key">The key of the row.</param>
    /// <param name="write">The write, as <see cref="RowMapper"/> has made it.</param>
    /// <param name="result">The encoded row after the write; null if it is deleted.</param>
    public RowViolation? TestResult(ImmutableArray<Datum> key, KeyWrite write, ref byte[]? result)
    {
        if (IsEmpty || !KeepsColumns(write.Kind) || PlantedBug.Is(BugSkipsResults)
            || (ChangesOf(write) is var changes && !NeedsStoredRow(changes)))
        {
            return null;
        }

        var row = _layout.Decode(key.AsSpan(), result);
        var sums = new List<ColumnPatch>();
        foreach (var position in _layout.ValuePositions.Where(position => changes[position] == Change.UnfittedSum))
        {
            if (Assign(position, ref row[position]) is { } violation)
            {
                return violation;
            }

            sums.Add(new(_layout.Table.ColumnIds[position], PatchAction.Set, row[position]));
        }

        if (sums.Count > 0 && RowPatch.TryApply(result, RowPatch.Encode([.. sums]), out var rounded))
        {
            result = rounded;
        }

        var failure = Array.IndexOf(changes, Change.Generated) >= 0 ? Generated!.Refresh(row, ref result) : null;
        return failure ?? Test(row, check => IsTouched(check, changes));
    }

    /// <summary>True if <see cref="TestResult"/> can take milliseconds for a write.</summary>
    public bool IsResultCostly(KeyWrite write) => AreCostly && KeepsColumns(write.Kind);

    // PostgreSQL reports the first violated check by name, after those of domains.
    private static IEnumerable<BoundCheck> BindChecks(TableSpec table, IEnumerable<CheckSpec> checks) => table.Columns
        .SelectMany(DomainColumns.ChecksOf)
        .Concat(checks.OrderBy(static check => check.Name, StringComparer.Ordinal).Select(check => BoundCheck.Of(check, table)));

    private static bool IsCalling(BoundCheck check, TableSpec table) => !check.Condition.IsImmutable()
        || check.Condition.ColumnIds().Any(position => CallingRules.IsGenerated(table.Columns[position]));

    private static bool KeepsColumns(WriteKind kind) => kind is WriteKind.Merge or WriteKind.Increment or WriteKind.Upsert;

    private static bool IsTouched(CompiledCheck check, Change[] changes) =>
        Array.Exists(check.Positions, position => changes[position] != Change.None);

    private bool IsDecided(CompiledCheck check, Change[] changes) =>
        Array.TrueForAll(check.Positions, position => changes[position] == Change.Given || _layout.KeyPositions.Contains(position));

    private bool NeedsStoredRow(Change[] changes) =>
        Array.Exists(changes, static change => change is Change.UnfittedSum or Change.Generated)
        || Array.Exists(_checks, check => IsTouched(check, changes) && !IsDecided(check, changes));

    private Datum? BoundedSummand(int position, Datum value) => SumBounds.TryFit(value, _sumsMax[position]);

    private Change SumOf(int position, bool isBounded) => _hasLimits[position] && !isBounded ? Change.UnfittedSum : Change.FromStored;

    // The change of each column by position.
    private Change[] ChangesOf(RowWrite write)
    {
        var changes = new Change[_hasLimits.Length];
        foreach (var (name, value) in write.GivenValues())
        {
            if (_layout.PositionOf(name) is >= 0 and var position && !_layout.KeyPositions.Contains(position)
                && !_layout.IsGenerated(position))
            {
                changes[position] = write.Kind == WriteKind.Increment ? SumOf(position, BoundedSummand(position, value) is not null)
                    : RowMapper.IsJsonPatch(write, value) ? Change.FromStored : Change.Given;
            }
        }

        return WithGenerated(changes);
    }

    private Change[] ChangesOf(KeyWrite write)
    {
        var changes = new Change[_hasLimits.Length];
        if (write.Kind == WriteKind.Upsert)
        {
            Array.ForEach(RowUpsert.ChangedIdsOf(write.Value.Span), id => changes[_layout.Table.ColumnIds.IndexOf(id)] = Change.Given);
            return WithGenerated(changes);
        }

        foreach (var patch in RowPatch.Decode(write.Value.Span))
        {
            var position = _layout.Table.ColumnIds.IndexOf(patch.ColumnId);
            changes[position] = patch.Action == PatchAction.Add ? SumOf(position, !patch.SumMax.IsNull)
                : patch.Action == PatchAction.MergeJson ? Change.FromStored : Change.Given;
        }

        return WithGenerated(changes);
    }

    private Change[] WithGenerated(Change[] changes)
    {
        if (Generated is null || PlantedBug.Is(GeneratedColumns.BugSkipsPatches))
        {
            return changes;
        }

        for (var input = 0; input < changes.Length; input++)
        {
            foreach (var position in changes[input] == Change.None ? [] : Generated.DependentsOf(input))
            {
                changes[position] = Change.Generated;
            }
        }

        return changes;
    }

    private RowViolation? Test(ReadOnlySpan<Datum> row, Func<CompiledCheck, bool> applies)
    {
        CheckInputs? inputs = null;
        foreach (var check in _checks)
        {
            if (applies(check) && check.Test(row, inputs ??= new(row.Length)) is { } violation)
            {
                return violation;
            }
        }

        return null;
    }

    private RowViolation? Assign(int position, ref Datum value)
    {
        if (!_hasLimits[position])
        {
            return null;
        }

        try
        {
            value = _layout.Types[position].Assign(value, Context);
        }
        catch (SqlException error)
        {
            return new(error.State, _layout.Column(position).Name, null) { Message = error.Message };
        }

        return position == _changing ? TestNextType(value) : null;
    }

    // The change may still fail, so a value must be the same in both types.
    private RowViolation? TestNextType(Datum value)
    {
        var column = _layout.Column(_changing).Name;
        try
        {
            // The type json shows the stored text, which jsonb has printed in another way.
            var converted = _layout.Types[_changing].Convert(_nextType!, value, Context);
            var keepsText = value.IsNull || _nextType!.Form != ValueForm.Verbatim || converted.AsJson() == value.AsJson();
            return keepsText && converted == DatumWidening.To(_nextType!.Storage, value) ? null
                : new(SqlStates.FeatureNotSupported, column, null)
                {
                    Message = $"the new type {_nextType!.Sql} would change the value, and a change of a type never rewrites values",
                };
        }
        catch (SqlException error)
        {
            return new(error.State, column, null) { Message = error.Message };
        }
    }
}
