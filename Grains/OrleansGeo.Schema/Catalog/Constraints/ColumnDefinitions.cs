using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>Checks the type, the default and the sequence of one column. Pure.</summary>
internal static class ColumnDefinitions
{
    /// <summary>Any moment serves to find out whether a default can be computed and stored.</summary>
    public static DefaultInputs ExampleInputs { get; } = new(HlcTimestamp.FromMillis(1_700_000_000_000), "", 0);

    /// <summary>Returns null when a column is valid.</summary>
    /// <param name="column">The column as the client specified it.</param>
    /// <param name="normal">The same column with the usual name of its declared type, and with its default rounded to that type.</param>
    public static GeoError? Check(ColumnSpec column, out ColumnSpec normal)
    {
        normal = column;
        if (column.Type == DatumType.None || !Enum.IsDefined(column.Type))
        {
            return new(GeoErrorKind.Unprocessable, "invalid", $"the column {column.Name} has an unknown type", column.Name);
        }

        var type = StoredType.Of(column.Type);
        if (column.SqlType is not null && TryReadType(column, out type) is { } unknown)
        {
            return unknown;
        }

        if (type.Storage != column.Type)
        {
            return WrongType(
                column, $"{type.Sql} is stored as {ColumnType.NameOf(type.Storage)}, but the column {column.Name} has another type");
        }

        var hasOwnType = column is { SequenceType: { } own, Sequence: not null } && own != type.Sql.Name;
        normal = type.IsDeclared ? column.WithType(type.WithDomain) : column;
        normal = normal with { SequenceType = hasOwnType ? column.SequenceType : null };
        return (column.Default is { IsNull: false }, column.DefaultFunction is not null, column.Sequence is not null) switch
        {
            (false, false, false) => null,
            (true, false, false) => CheckValue(type, ref normal),
            (false, true, false) when SequenceObjects.NameIn(column) is not null => type.Sql.IsInteger ? null
                : DefinitionErrors.Unsupported("bad-default", $"nextval needs whole numbers in the column {column.Name}", column.Name),
            (false, true, false) => CheckFunction(type, ref normal),
            (false, false, true) => CheckSequence(type, column),
            _ => DefinitionErrors.Of(SqlStates.SyntaxError, "two-defaults", $"the column {column.Name} has two defaults", column.Name),
        };
    }

    /// <summary>Reads the declared type of a column. Returns null if a column can have it.</summary>
    public static GeoError? TryReadType(ColumnSpec column, out StoredType type)
    {
        try
        {
            if (column.SqlType!.Length > GeoLimits.ExpressionBytesMax)
            {
                throw new SqlException(SqlStates.LimitExceeded, "the name is too long");
            }

            // The text of a client may have rules that cannot be bound.
            type = RowLayout.TypeOf(column);
            for (var domain = type.WithDomain.Domain; domain is not null; domain = domain.Base.Domain)
            {
                _ = domain.Rules.All.Select(static rule => rule.Bound).ToList();
            }

            // Without a length, this type keeps trailing spaces, and has no name that reads as the same type again.
            if ((type.Sql.Element ?? type.Sql) is { Kind: TypeKind.Char, Length: null })
            {
                throw SqlException.Unsupported("bpchar without a length");
            }

            return null;
        }
        catch (SqlException error)
        {
            type = null!;
            return DefinitionErrors.Of(
                error.State, "bad-sql-type", $"the SQL type of {column.Name} is invalid: {error.Message}", column.Name);
        }
    }

    /// <summary>
    /// Finds the value that the existing rows get in a valid new column. They take it when they are read, so it is the same for all of
    /// them. A random UUID leaves them null.
    /// </summary>
    public static GeoError? TryValueOfExistingRows(ColumnSpec column, DefaultInputs inputs, out Datum value)
    {
        value = column.Default ?? Datum.Null;
        if (!DomainColumns.FitsExistingRows(column))
        {
            return DefinitionErrors.Unsupported(
                "default-needed", $"the domain of {column.Name} must test or fill the existing rows: use ALTER TABLE of SQL", column.Name);
        }

        if (column.GeneratedAs is not null)
        {
            return DefinitionErrors.Unsupported(GeneratedColumnRules.Code, $"only SQL can add the generated {column.Name}", column.Name);
        }

        if (RowDefaults.IsGenerated(column))
        {
            if (SequenceObjects.IsNumbered(column) || RowDefaults.NeedsSql(column)
                || RowDefaults.Bind(column) is not { IsVolatile: false } expression)
            {
                return DefinitionErrors.Unsupported(
                    "default-needed",
                    $"the existing rows would each need their own value in {column.Name}: add the column without this default, then set it",
                    column.Name);
            }

            try
            {
                value = RowDefaults.Evaluate(expression, RowLayout.TypeOf(column), inputs);
            }
            catch (SqlException error)
            {
                return BadDefault(column, error);
            }
        }

        return column.Nullable || !value.IsNull ? null : DefinitionErrors.Of(
            column.HasRandomUuid ? SqlStates.FeatureNotSupported : SqlStates.NotNullViolation, "default-needed",
            $"the column {column.Name} is not nullable, so it needs a default that is the same for all existing rows", column.Name);
    }

    /// <summary>Returns null if a valid column has a sequence that can begin again at a value.</summary>
    public static GeoError? CheckRestart(ColumnSpec column, long value)
    {
        if (column.Sequence is null)
        {
            return DefinitionErrors.Of(SqlStates.WrongObjectState, "bad-sequence", $"{column.Name} has no sequence", column.Name);
        }

        var (min, max, _) = SequenceCounter.LimitsOf(column);
        return value >= min && value <= max ? null : DefinitionErrors.Of(
            SqlStates.InvalidParameterValue, "bad-sequence",
            FormattableString.Invariant($"RESTART value ({value}) must be between {min} and {max}"), column.Name);
    }

    private static GeoError? CheckValue(StoredType type, ref ColumnSpec column)
    {
        var value = column.Default!.Value;
        if (value.Type != column.Type)
        {
            return WrongType(column, $"the default of {column.Name} is not {DatumText.Expected(column.Type)}");
        }

        if (!type.Allows(value))
        {
            return WrongType(column, $"the default of {column.Name} is invalid: {DatumText.WhyUndeclaredRefuses(value)}");
        }

        try
        {
            // Released clients could not read a table whose default has more zeros than a decimal.
            type.CheckNew(value);
            value = type.InForm(type.Assign(value, new()));
            column = column with { Default = value.ExtraZeros > 0 ? value.WithoutScaledForm() : value };
            return null;
        }
        catch (SqlException error)
        {
            return BadDefault(column, error);
        }
    }

    private static GeoError? CheckFunction(StoredType type, ref ColumnSpec column)
    {
        try
        {
            if (column.DefaultFunction!.Length > GeoLimits.ExpressionBytesMax)
            {
                throw new SqlException(SqlStates.LimitExceeded, "the expression is too long");
            }

            var expression = RowDefaults.Bind(column);
            var isUuid = expression is Call { Function.Name: "gen_random_uuid" };
            if (!RowDefaults.NeedsSql(column))
            {
                RowDefaults.Evaluate(expression, type, ExampleInputs);
            }

            column = column with { DefaultFunction = isUuid ? ColumnSpec.RandomUuid : column.DefaultFunction.Trim() };
            return null;
        }
        catch (SqlException error)
        {
            return BadDefault(column, error);
        }
    }

    private static GeoError? CheckSequence(StoredType type, ColumnSpec column)
    {
        var (sequence, max) = (column.Sequence!, SequenceCounter.MaxOf(type.Sql));
        var fault = !type.Sql.IsInteger ? "needs a column of whole numbers"
            : !Enum.IsDefined(sequence.Kind) ? "has an unknown kind"
            : sequence.Increment == 0 ? "must not have an increment of zero"
            : sequence.Start > max || sequence.Start < ~max ? $"starts outside of the type {type.Sql}"
            : column.IdentityLimits?.Contain(sequence.Start) == false ? "starts outside of its limits"
            : sequence.Cache < 1 ? "must cache at least one value"
            : null;
        return fault is null ? null
            : DefinitionErrors.Of(SqlStates.InvalidParameterValue, "bad-sequence", $"the sequence of {column.Name} {fault}", column.Name);
    }

    private static GeoError BadDefault(ColumnSpec column, SqlException error) => DefinitionErrors.Of(
        error.State,
        error.State switch
        {
            SqlStates.UndefinedFunction => "unknown-function",
            SqlStates.DatatypeMismatch => "wrong-type",
            _ => "bad-default",
        },
        $"the default of {column.Name} is invalid: {error.Message}", column.Name);

    private static GeoError WrongType(ColumnSpec column, string detail) =>
        DefinitionErrors.Of(SqlStates.DatatypeMismatch, "wrong-type", detail, column.Name);
}
