using System.Globalization;

namespace OrleansGeo.Sql;

/// <summary>Gives parameters their types and values: those of a request have the values of rows, those of a connection have oids.</summary>
internal static class StatementParameters
{
    /// <summary>Returns the types. A text of the type unknown gets one from its place.</summary>
    /// <exception cref="SqlException">A type is not supported.</exception>
    public static SqlType[] TypesOf(SqlText sql) => sql.Connection is not { ParameterTypes: var oids } ? [.. sql.Parameters.Select(TypeOf)]
        : oids.Length == sql.Parameters.Length ? [.. oids.Select(TypeOf)]
        : throw new SqlException(SqlStates.ProtocolViolation, $"{sql.Parameters.Length} parameters have {oids.Length} types");

    /// <summary>Returns the values.</summary>
    /// <exception cref="SqlException">A value does not have its type.</exception>
    public static SqlValue[] ValuesOf(SqlText sql, SqlType[] types, EvaluationContext context) =>
    [
        .. sql.Parameters.Select((value, i) => sql.Connection is { } connection
            ? Read(value, types[i], connection.ParameterTypes[i], context)
            : Read(value, context)),
    ];

    /// <summary>True if <see cref="ValuesOf"/> is little work for small values.</summary>
    public static bool AreCheap(SqlText sql, SqlType[] types) =>
        sql.Connection is null || sql.Parameters.Zip(types).All(static one => ParameterCasts.IsCheap(one.First, one.Second));

    /// <summary>False if no parameter without a type has several uses. BETWEEN uses its operand twice.</summary>
    public static bool MayRepeat(SqlText sql, SqlType[] types) => types.Contains(SqlType.Unknown)
        && (sql.Text.Contains("between", StringComparison.OrdinalIgnoreCase)
            || NumbersIn(sql.Text).CountBy(static number => number).Any(static uses => uses.Value > 1));

    /// <summary>Returns the number of each parameter in a text, as often as it occurs.</summary>
    public static IEnumerable<int> NumbersIn(string text)
    {
        for (var piece = SqlPiece.Read(text, 0); piece.Kind != SqlPieceKind.End; piece = SqlPiece.Read(text, piece.End))
        {
            if (piece.Kind == SqlPieceKind.Parameter
                && ushort.TryParse(text.AsSpan((piece.Start + 1)..piece.End), CultureInfo.InvariantCulture, out var number))
            {
                yield return number;
            }
        }
    }

    // As for a literal, a small number is an integer. Few functions take a bigint.
    private static SqlType TypeOf(Datum value) => value.Type switch
    {
        DatumType.None or DatumType.String => SqlType.Unknown,
        DatumType.Int64 when value.AsInt64() is >= int.MinValue and <= int.MaxValue => SqlType.Integer,
        var type => StoredType.Of(type).Sql,
    };

    private static SqlType TypeOf(int oid) =>
        oid == 0 ? SqlType.Unknown : WireTypes.TypeOf(oid) ?? throw SqlException.Unsupported($"a parameter of the type with the oid {oid}");

    private static SqlValue Read(Datum value, EvaluationContext context) => value.Type == DatumType.Json
        ? JsonParser.ParseStored(value.AsJson()).WithSentText(value.AsJson()).ToValue()
        : StoredType.Of(value.Type).ToSql(value, context);

    private static SqlValue Read(Datum value, SqlType type, int oid, EvaluationContext context) => value.Type switch
    {
        DatumType.None => SqlValue.Null,
        DatumType.String when type.Kind == TypeKind.Unknown => SqlValue.Text(value.AsString()),
        DatumType.String => context.EvaluateBounded((_, _) => type.Parse(value.AsString(), context), []),
        DatumType.Bytes when oid != 0 => type.ReadBinary(value.AsBytes(), context),
        _ => throw new SqlException(SqlStates.IndeterminateDatatype, "a parameter in the binary format needs a type"),
    };
}
