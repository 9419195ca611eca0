using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using OrleansGeo.Requests;

namespace OrleansGeo.Sql.Running;

/// <summary>Gives parameters their types and values: those of a request have the values of rows, those of a connection have oids.</summary>
internal static class StatementParameters
{
    /// <summary>Reading larger parameters costs more than a change of threads.</summary>
    public const long CheapBytesMax = 4 << 10;

    /// <summary>Returns the types. A text of the type unknown gets one from its place.</summary>
    /// <exception cref="SqlException">A type is not supported.</exception>
    public static SqlType[] TypesOf(SqlText sql, SystemView view, string database)
    {
        if (sql.Connection is not { ParameterTypes: var oids })
        {
            return ImmutableCollectionsMarshal.AsArray(ImmutableArray.CreateRange(sql.Parameters, TypeOf))!;
        }

        if (oids.Length != sql.Parameters.Length)
        {
            throw new SqlException(SqlStates.ProtocolViolation, $"{sql.Parameters.Length} parameters have {oids.Length} types");
        }

        return ImmutableCollectionsMarshal.AsArray(
            ImmutableArray.CreateRange(oids, static (oid, place) => TypeOf(oid, place.view, place.database), (view, database)))!;
    }

    /// <summary>Returns the values.</summary>
    /// <exception cref="SqlException">A value does not have its type.</exception>
    public static SqlValue[] ValuesOf(ExecuteSql request, SqlType[] types, SystemView view, EvaluationContext context)
    {
        var (given, connection) = (request.Sql.Parameters, request.Sql.Connection);
        var values = new SqlValue[given.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = connection switch
            {
                null => Read(given[i], context),
                { ArgumentTypes: var oids } when i < oids.Length && oids[i] != 0 =>
                    Assign(given[i], oids[i], TypeOf(oids[i], view, request.Database), types[i], context),
                _ => Read(given[i], types[i], connection.ParameterTypes[i], context),
            };
            if (values[i].IsNull)
            {
                types[i].Domain?.Check(values[i]);
            }
        }

        return values;
    }

    /// <summary>True if <see cref="ValuesOf"/> is little work.</summary>
    public static bool AreCheap(SqlText sql, SqlType[] types)
    {
        for (var i = 0; i < sql.Parameters.Length && sql.Connection is not null; i++)
        {
            if (types[i].Domain is not null
                || (sql.Parameters[i].Type == DatumType.String && !ParameterCasts.IsCheap(sql.Parameters[i].AsString(), types[i])))
            {
                return false;
            }
        }

        return HeapSize.Of(sql.Parameters) <= CheapBytesMax;
    }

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

    /// <summary>Returns the type of a parameter of a connection.</summary>
    /// <exception cref="SqlException">The database has no such type.</exception>
    public static SqlType TypeOf(int oid, SystemView view, string database) => TypeIdentity.IsPossible(oid)
        ? TypeRecords.Find(view, database, oid) ?? throw new SqlException(SqlStates.UndefinedObject, $"type with OID {oid} does not exist")
        : WireTypes.TypeOf(oid) ?? throw SqlException.Unsupported($"a parameter of the type with the oid {oid}");

    private static SqlValue Assign(Datum given, int oid, SqlType from, SqlType to, EvaluationContext context)
    {
        if (!Conversions.Exists(from, to, CastContext.Assignment))
        {
            throw new SqlException(SqlStates.DatatypeMismatch, $"argument of EXECUTE must be type {to.Name}, not type {from.Name}");
        }

        var value = Read(given, from, oid, context);
        return value.IsNull ? value : Conversions.Create(from, to, truncates: false)?.Invoke(value, context) ?? value;
    }

    private static SqlValue Read(Datum value, EvaluationContext context) => value.Type == DatumType.Json
        ? JsonParser.ParseStored(value.AsJson()).WithSentText(value.AsJson()).ToValue()
        : StoredType.Of(value.Type).ToSql(value, context);

    private static SqlValue Read(Datum value, SqlType type, int oid, EvaluationContext context) => value.Type switch
    {
        DatumType.None => SqlValue.Null,
        DatumType.String when type.Kind == TypeKind.Unknown => SqlValue.Text(value.AsString()),
        DatumType.String => context.ParseBounded(type, value.AsString()),
        DatumType.Bytes when oid != 0 && !Ascii.IsValid(value.AsBytes()) && Recoder.HasText(type)
            && Recoder.Of(context, isInput: true) is { } recoder => type.ReadBinary(recoder.Binary(type, value.AsBytes()), context),
        DatumType.Bytes when oid != 0 => type.ReadBinary(value.AsBytes(), context),
        _ => throw new SqlException(SqlStates.IndeterminateDatatype, "a parameter in the binary format needs a type"),
    };
}
