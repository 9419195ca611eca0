using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>A <see cref="ScanCondition"/> on a stored row, for code that has no schema.</summary>
/// <param name="ColumnId">The column; 0 in a group.</param>
/// <param name="Operator">The operator.</param>
/// <param name="Literal">The value to compare with; of the column's type.</param>
/// <param name="Default">
/// The value of the column in a row that does not store it. For a key column, which rows never store, the value from the key.
/// </param>
internal sealed record RowCheck(int ColumnId, ScanOperator Operator, Datum Literal, Datum Default)
{
    // Comparisons of a whole column with a value keep the format that every build reads.
    private const byte PlainVersion = 1;
    private const byte WithGroups = 2;

    // Only for a comparison with a declared type.
    private const byte WithType = 3;
    private const byte WithCollation = 4;

    internal RowCheck(RowCheck check, ImmutableArray<string> path, ImmutableArray<RowCheck> operands)
        : this(check.ColumnId, check.Operator, check.Literal, check.Default) =>
        (Path, Operands, DeclaredType) = (path, operands, check.DeclaredType);

    /// <summary>The steps to the compared value inside a json column.</summary>
    public ImmutableArray<string> Path { get; } = [];

    /// <summary>The checks of a group.</summary>
    public ImmutableArray<RowCheck> Operands { get; } = [];

    /// <summary>See <see cref="DeclaredComparison.TypeOf"/>.</summary>
    internal SqlType? DeclaredType { get; init; }

    private bool IsPlain => Operator <= ScanOperator.GreaterOrEqual && Path.IsEmpty && DeclaredType is null;

    /// <summary>Returns the same check with the value of a column that rows do not store.</summary>
    public RowCheck WithDefault(int columnId, Datum value) =>
        !Operands.IsEmpty ? new(this, [], [.. Operands.Select(operand => operand.WithDefault(columnId, value))])
        : ColumnId == columnId ? this with { Default = value }
        : this;

    /// <summary>True when the row satisfies the check. Throws <see cref="CodecException"/> unless the bytes are a row.</summary>
    public bool Holds(byte[] storedRow) =>
        new ConditionTest([this], check => RowCodec.DecodeColumns(storedRow, [check.ColumnId], [check.Default])[0]).Holds();

    /// <summary>Writes the check.</summary>
    public void Write(CodecWriter writer)
    {
        writer.WriteByte(
            IsPlain ? PlainVersion : DeclaredType is null ? WithGroups : DeclaredType.Collation is null ? WithType : WithCollation);
        writer.WriteInt32(ColumnId);
        writer.WriteByte((byte)Operator);
        if (Operator <= ScanOperator.GreaterOrEqual)
        {
            RowCodec.WriteValue(writer, Literal);
        }

        writer.WriteDatum(Default);
        if (!IsPlain)
        {
            writer.WriteStrings(Path);
            writer.WriteList(Operands, static (w, operand) => operand.Write(w));
        }

        if (DeclaredType is { Collation: not null } collated)
        {
            writer.WriteString(collated.Declaration);
        }
        else if (DeclaredType is { } type)
        {
            writer.WriteType(type);
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote; else <see cref="CodecException"/>.</summary>
    public static RowCheck Read(ref CodecReader reader) => Read(ref reader, 0);

    private static RowCheck Read(ref CodecReader reader, int depth)
    {
        var version = reader.ReadVersion("a row check", WithCollation);
        var isPlain = version == PlainVersion;
        var (column, comparison) = (reader.ReadInt32(), (ScanOperator)reader.ReadByte());
        if (column < 0 || comparison < ScanOperator.Equal || comparison > (isPlain ? ScanOperator.GreaterOrEqual : ScanOperator.And))
        {
            throw new CodecException("a row check has no column, or an unknown operator");
        }

        var literal = comparison <= ScanOperator.GreaterOrEqual ? RowCodec.ReadValue(ref reader) : Datum.Null;
        var check = new RowCheck(column, comparison, literal, reader.ReadDatum());
        if (isPlain)
        {
            return check;
        }

        var path = reader.ReadStrings();
        if (depth > ScanCondition.DepthMax || (!path.IsEmpty && literal.Type is not (DatumType.None or DatumType.Json)))
        {
            throw new CodecException("a row check has too many levels, or a path and a value that is not JSON");
        }

        check = new(check, path, reader.ReadList((ref r) => Read(ref r, depth + 1)));
        return version < WithType ? check
            : check with { DeclaredType = TypeOf(literal, version == WithType ? reader.ReadType() : CollatedType(reader.ReadString())) };
    }

    // A node that cannot compare the texts must refuse the message, because no condition may stop a replica.
    private static SqlType CollatedType(string declaration)
    {
        if (IcuOrder.LoadFailure is { } why)
        {
            throw new CodecException(why);
        }

        return ValueCodec.Checked(() => CollatedTypes.Parse(declaration)) ?? throw new CodecException("a row check has no collation");
    }

    private static SqlType TypeOf(Datum literal, SqlType type)
    {
        if (type.HasModifiers || literal.IsNull || type.Behavior.Storage != literal.Type)
        {
            throw new CodecException("a row check has a type that its value does not have");
        }

        return type;
    }
}
