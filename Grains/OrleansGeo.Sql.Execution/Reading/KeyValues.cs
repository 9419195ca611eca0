using System.Text;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Evaluates a <see cref="KeyCondition"/> to values of its column's type. It may widen the condition, and never narrows it.
/// </summary>
internal sealed class KeyValues : IRunState
{
    private const int PatternPrefixLengthMax = 256;

    private readonly KeyCondition _condition;
    private readonly Calculation _values;
    private readonly SqlType _valueType;
    private readonly Conversion? _toColumn;
    private readonly Conversion? _fromColumn;
    private readonly RowOrder _order;
    private readonly bool _isConstant;
    private readonly bool _isDate;
    private ColumnCondition[]? _constant;

    public KeyValues(KeyCondition condition, SqlType column, Calculation values)
    {
        // Keys have the order of code points, but equal texts share their entries.
        column = column.Collation is { IsDeterministic: true } ? column.WithCollation(null) : column;
        var order = (column.Enum is null ? column : column.InKeyOrder).Behavior;
        (_condition, _values, _order) = (condition, values, new([new(0, order, Descending: false, NullsFirst: true)]));
        _isConstant = !condition.Values.Any(value => value.Contains(node => node is ColumnRef or Subquery));
        _isDate = column.Kind == TypeKind.Date;
        _valueType = condition.Form switch
        {
            KeyForm.Values or KeyForm.ValueOrNull => condition.Values[0].Type.WithoutModifiers,
            KeyForm.Array => condition.Values[0].Type.Element!.WithoutModifiers,
            _ => column,
        };
        if (!_valueType.SharesBehaviorWith(column))
        {
            _toColumn = Conversions.Create(_valueType, column.WithoutModifiers, truncates: false);
            _fromColumn = Conversions.Create(column.WithoutModifiers, _valueType, truncates: false);
        }
    }

    public void Reset() => _constant = null;

    /// <summary>Returns conditions that each matching row meets, or null if no row can match. An equality gives at most one.</summary>
    public async ValueTask<ColumnCondition[]?> EvaluateAsync(Frame frame, SqlValue[] row)
    {
        if (_isConstant)
        {
            return _constant ??= await ComputeAsync(frame, row);
        }

        return await ComputeAsync(frame, row);
    }

    private async ValueTask<ColumnCondition[]?> ComputeAsync(Frame frame, SqlValue[] row)
    {
        try
        {
            var values = await _values.EvaluateAsync(frame, row);
            return _condition switch
            {
                { Form: KeyForm.Null } => [Create(KeyComparison.Equal, default)],
                { Form: KeyForm.ValueOrNull } when values[0].IsNull => [Create(KeyComparison.Equal, default)],
                { Form: KeyForm.Values or KeyForm.ValueOrNull, Comparison: KeyComparison.Equal } when values is [var only] =>
                    ConvertExactly(only, frame.Run.Context) is { IsNull: false } value ? [Create(KeyComparison.Equal, value)] : null,
                { Form: KeyForm.Values, Comparison: KeyComparison.Equal } => await ListAsync(values, frame.Run),
                _ when values[0].IsNull => null,
                { Form: KeyForm.Array } => await ListAsync(values[0].AsArray, frame.Run),
                { Form: KeyForm.Pattern } => BoundPattern(values[0].AsText),
                _ => Bound(values[0], frame.Run.Context),
            };
        }
        catch (SqlException error) when (error.IsCausedByRow())
        {
            // The filter reports the error, if it reaches this condition.
            return [];
        }
    }

    private ColumnCondition Create(KeyComparison comparison, SqlValue value) => new(_condition.Column.Column, comparison, [value]);

    private async ValueTask<ColumnCondition[]?> ListAsync(SqlValue[] values, StatementRun run)
    {
        var rows = new Batch();
        foreach (var value in values)
        {
            await run.SpendAsync();
            if (ConvertExactly(value, run.Context) is { IsNull: false } converted)
            {
                rows.Add([converted]);
            }
        }

        var sorted = await _order.SortAsync(rows, run);
        var distinct = sorted.Where((value, index) => index == 0 || _order.Compare(sorted[index - 1], value) != 0);
        return rows.Count == 0 ? null : [new(_condition.Column.Column, KeyComparison.Equal, [.. distinct.Select(value => value[0])])];
    }

    /// <summary>Returns null if no value of the column equals this one.</summary>
    private SqlValue ConvertExactly(SqlValue value, EvaluationContext context)
    {
        if (value.IsNull || _toColumn is null)
        {
            return value;
        }

        try
        {
            var converted = _toColumn(value, context);
            return _valueType.Compare(_fromColumn?.Invoke(converted, context) ?? converted, value) == 0 ? converted : default;
        }
        catch (SqlException)
        {
            context.WorkBytes += 64 * StatementRun.RowWorkBytes;
            return default;
        }
    }

    // A conversion rounds to a neighbor of the value. The bound includes that neighbor, so it loses no row.
    private ColumnCondition[] Bound(SqlValue value, EvaluationContext context)
    {
        if (_toColumn is null)
        {
            return [Create(_condition.Comparison, value)];
        }

        try
        {
            var isUpper = _condition.Comparison is KeyComparison.Less or KeyComparison.LessOrEqual;
            var bound = _valueType.Kind == TypeKind.TimestampTz ? LocalBound(value, isUpper, context) : _toColumn(value, context);
            return [Create(isUpper ? KeyComparison.LessOrEqual : KeyComparison.GreaterOrEqual, bound)];
        }
        catch (SqlException)
        {
            // The column has no neighbor of this value, such as NaN for an integer. The filter can still compare the two.
            return [];
        }
    }

    private SqlValue LocalBound(SqlValue instant, bool isUpper, EvaluationContext context)
    {
        var local = context.Times.Zone.LocalBound(instant.AsInt64, isUpper);
        return SqlValue.Int64(_isDate ? Calendar.DateOf(local) : local);
    }

    private ColumnCondition[] BoundPattern(string pattern)
    {
        var start = new string([.. pattern.Take(PatternPrefixLengthMax).TakeWhile(unit => unit is not ('%' or '_' or '\\'))]);
        start = start.Length > 0 && char.IsHighSurrogate(start[^1]) ? start[..^1] : start;
        if (start.Length == 0)
        {
            return [];
        }

        var lower = Create(KeyComparison.GreaterOrEqual, SqlValue.Text(start));
        Rune.DecodeLastFromUtf16(start, out var last, out var length);
        return Rune.TryCreate(last.Value + 1, out var next)
            ? [lower, Create(KeyComparison.Less, SqlValue.Text(start[..^length] + next.ToString()))] : [lower];
    }
}
