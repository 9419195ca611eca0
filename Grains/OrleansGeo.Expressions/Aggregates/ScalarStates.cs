using System.Text;

namespace OrleansGeo.Expressions;

internal sealed class CountState : AggregateState
{
    private long _count;

    public override void Add(ReadOnlySpan<SqlValue> arguments) => _count += arguments is [{ IsNull: true }] ? 0 : 1;

    public override SqlValue Result() => SqlValue.Int64(_count);

    public override PartialState Save() => new(SqlValue.Null, _count);

    public override void Merge(PartialState other) => _count += other.Count;
}

/// <summary>Begins with the first value that is not null, and combines it with each further one.</summary>
internal sealed class FoldState(Func<SqlValue, SqlValue, SqlValue> fold) : AggregateState
{
    private SqlValue _result;

    public override long Bytes => base.Bytes + _result.Bytes;

    public override void Add(ReadOnlySpan<SqlValue> arguments)
    {
        if (!arguments[0].IsNull)
        {
            _result = _result.IsNull ? arguments[0] : fold(_result, arguments[0]);
        }
    }

    public override SqlValue Result() => _result;
}

/// <summary>The sum or average of integers or numerics. Small values of one scale are added without an allocation.</summary>
internal sealed class ExactSumState(bool isInteger, bool isAverage) : AggregateState
{
    private Int128 _small;
    private int _smallScale;
    private Numeric _others;
    private long _count;

    public override long Bytes => 96 + (_others.Unscaled.IsZero ? 0 : _others.Unscaled.GetBitLength() / 8);

    public override void Add(ReadOnlySpan<SqlValue> arguments)
    {
        var value = arguments[0];
        if (value.IsNull)
        {
            return;
        }

        _count++;
        var scale = isInteger ? 0 : Numeric.ScaleIfSmall(value);
        if (scale == _smallScale)
        {
            _small += value.AsInt64;
        }
        else if (scale > _smallScale)
        {
            (_others, _small, _smallScale) = (Sum(), value.AsInt64, scale);
        }
        else
        {
            _others = NumericArithmetic.Add(_others, value.AsNumeric);
        }
    }

    public override SqlValue Result() =>
        _count == 0 ? default : (isAverage ? NumericArithmetic.Divide(Sum(), new(_count, 0)) : Sum()).ToValue();

    public override PartialState Save() => new(Sum().ToValue(), _count);

    public override void Merge(PartialState other) =>
        (_others, _count) = (NumericArithmetic.Add(_others, other.Value.AsNumeric), _count + other.Count);

    private Numeric Sum() => NumericArithmetic.Add(_others, new Numeric(_small, _smallScale));
}

internal sealed class FloatAverageState : AggregateState
{
    private readonly FloatBehavior _width = FloatBehavior.Of(SqlType.Double);
    private SqlValue _sum = SqlValue.Double(0);
    private long _count;

    public override void Add(ReadOnlySpan<SqlValue> arguments)
    {
        if (!arguments[0].IsNull)
        {
            (_sum, _count) = (FloatFunctions.Add(_width, _sum, arguments[0]), _count + 1);
        }
    }

    public override SqlValue Result() => _count == 0 ? default : SqlValue.Double(_sum.AsDouble / _count);
}

/// <summary>string_agg. It holds each byte of a bytea as one character.</summary>
internal sealed class JoinState(bool isBytea) : AggregateState
{
    private StringBuilder? _text;

    public override long Bytes => 128 + (2L * (_text?.Length ?? 0));

    public override void Add(ReadOnlySpan<SqlValue> arguments)
    {
        if (!arguments[0].IsNull)
        {
            _text = (_text?.AppendBounded(TextOf(arguments[1])) ?? new()).AppendBounded(TextOf(arguments[0]));
        }
    }

    public override SqlValue Result() =>
        _text is not null && isBytea ? SqlValue.Bytea(Encoding.Latin1.GetBytes(_text.ToString())) : SqlValue.Text(_text?.ToString());

    private string TextOf(SqlValue value) => value.IsNull ? "" : isBytea ? Encoding.Latin1.GetString(value.AsBytes) : value.AsText;
}
