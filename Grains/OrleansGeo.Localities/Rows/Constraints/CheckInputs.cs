using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>The converted values of a row, and the work so far. Its checks share them, as do the expressions of one entry.</summary>
internal sealed class CheckInputs(int columns, long workBytesMax = CompiledCheck.WorkBytesMax)
{
    private const int WorkPerJsonChar = 4;

    // While the type of a column changes, checks see it in two types.
    private readonly (StoredType? Type, SqlValue Value)[] _converted = new (StoredType?, SqlValue)[columns];
    private long _workBytes;

    public TimeSettings Times { get; init; } = TimeSettings.Default;

    /// <summary>Returns the value of a column as SQL sees it.</summary>
    /// <exception cref="SqlException">The value cannot be converted, or the row has needed too much work.</exception>
    public SqlValue ValueOf(int position, StoredType type, Datum stored, EvaluationContext context)
    {
        ref var known = ref _converted[position];
        if (known.Type != type)
        {
            known = (type, type.ToSql(stored, context));
            Spend(stored.Type == DatumType.Json ? (long)WorkPerJsonChar * stored.AsJson().Length : known.Value.WorkBytes);
        }

        return known.Value;
    }

    /// <summary>Counts work that was done.</summary>
    /// <exception cref="SqlException">The row has needed too much work.</exception>
    public void Spend(long bytes)
    {
        if ((_workBytes += bytes) > workBytesMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, "the checks or indexes of the table need too much work for one row; use smaller values");
        }
    }
}
