namespace OrleansGeo.Expressions;

/// <summary>
/// Encodes expressions: immutable ones so that another node can evaluate them, and those of definitions for the catalog. A node is its
/// kind, its children and its own fields. A function is named by its signature, so a build that lacks it refuses the expression and never
/// calls another one.
/// </summary>
internal static class ExpressionCodec
{
    public const int DepthMax = 100;

    // The numbers are sent to other nodes and stored, and never change.
    private enum NodeKind : byte
    {
        Constant = 1,
        Column = 2,
        Comparison = 3,
        IsDistinct = 4,
        InList = 5,
        Quantified = 6,
        And = 7,
        Or = 8,
        Not = 9,
        IsNull = 10,
        Case = 11,
        Coalesce = 12,
        Array = 13,
        Cast = 14,
        Call = 15,

        // Only definitions have the kinds below.
        Collate = 16,
        QuantifiedCall = 17,
        FunctionCall = 18,
        NextValue = 19,
        Keyword = 20,
        WholeRow = 21,
        RowField = 22,
        SequenceValue = 23,
        LastValue = 24,
        VariadicCall = 25,
    }

    /// <summary>Tells if a node can be written, without regard to its children.</summary>
    public static bool CanWrite(Expression node) => node.OwnVolatility == Volatility.Immutable && KindOf(node) <= NodeKind.Call
        && node is not (Cast { Type.HasDomain: true } or Call { Type.Kind: TypeKind.RegType, Arguments: [{ Type.Definition: not null }] })
        && (node is not Call call || Signatures.Of(call.Function) is not null);

    /// <summary>Writes an expression of which each node passes <see cref="CanWrite"/>.</summary>
    public static void WriteExpression(this CodecWriter writer, Expression node) => Write(writer, node, stored: null);

    /// <summary>Returns the stored form of the tree of a definition.</summary>
    /// <exception cref="SqlException">It has a part that cannot be stored.</exception>
    public static byte[] EncodeDefinition(Expression tree, TreeTables tables)
    {
        var writer = new CodecWriter();
        Write(writer, tree, tables);
        return writer.ToArray();
    }

    /// <summary>Reads the result of <see cref="EncodeDefinition"/>.</summary>
    /// <exception cref="CodecException">As for <see cref="ReadExpression"/>.</exception>
    public static Expression DecodeDefinition(ReadOnlySpan<byte> bytes, TreeTables tables)
    {
        var reader = new CodecReader(bytes);
        var tree = Read(ref reader, columns: 0, tables, ExpressionCompiler.DepthMax);
        reader.ExpectEnd("an expression");
        return tree;
    }

    /// <summary>Reads an expression on the columns from 0 to below <paramref name="columns"/>.</summary>
    /// <exception cref="CodecException">The expression is malformed or too deep, or this build does not know a part of it.</exception>
    public static Expression ReadExpression(this ref CodecReader reader, int columns) => Read(ref reader, columns, stored: null, DepthMax);

    public static void WriteAggregate(this CodecWriter writer, AggregateCall call)
    {
        writer.WriteList(call.Arguments, WriteExpression);
        if (call.Function != ScalarAggregates.CountAll)
        {
            writer.WriteString(Signatures.Of(call.Function)!);
            writer.WriteType(call.Type);
        }
    }

    /// <summary>Reads an aggregate with its arguments.</summary>
    /// <exception cref="CodecException">As for <see cref="ReadExpression"/>.</exception>
    public static AggregateCall ReadAggregate(this ref CodecReader reader, int columns)
    {
        var arguments = reader.ReadList((ref r) => r.ReadExpression(columns));
        return arguments.IsEmpty ? new(ScalarAggregates.CountAll, [], SqlType.BigInt)
            : new(Find<AggregateFunction>(reader.ReadString(), arguments.Length), arguments, reader.ReadType());
    }

    private static NodeKind? KindOf(Expression node) => node switch
    {
        Constant => NodeKind.Constant,
        ColumnRef => NodeKind.Column,
        Comparison => NodeKind.Comparison,
        IsDistinct => NodeKind.IsDistinct,
        InList => NodeKind.InList,
        Quantified => NodeKind.Quantified,
        And => NodeKind.And,
        Or => NodeKind.Or,
        Not => NodeKind.Not,
        IsNull => NodeKind.IsNull,
        Case => NodeKind.Case,
        Coalesce => NodeKind.Coalesce,
        ArrayConstructor => NodeKind.Array,
        Cast => NodeKind.Cast,
        Call => NodeKind.Call,
        FunctionCall => NodeKind.FunctionCall,
        NextValue => NodeKind.NextValue,
        KeywordValue => NodeKind.Keyword,
        RowField => NodeKind.RowField,
        SequenceValue call => call.IsLast ? NodeKind.LastValue : NodeKind.SequenceValue,
        _ => null,
    };

    private static NodeKind StoredKindOf(Expression node) => node switch
    {
        Cast { IsCollate: true } => NodeKind.Collate,
        _ when node.IsWholeRow() => NodeKind.WholeRow,
        Call { Function.IsVariadic: true, Arguments.IsEmpty: true } => throw SqlException.Unsupported("ROW() in a definition"),
        Call call when SpecialForms.TestOf(call.Function) is not null => NodeKind.QuantifiedCall,
        Call call when VariadicCalls.NamedBy(call) is not null => NodeKind.VariadicCall,
        Call call when Signatures.Find(call.Function.ToString()) is null =>
            throw SqlException.Unsupported($"{call.Function.Name} in a definition"),
        _ => KindOf(node) ?? throw SqlException.Unsupported("this expression in a definition"),
    };

    private static void Write(CodecWriter writer, Expression node, TreeTables? stored)
    {
        Invariant.Holds(stored is not null || CanWrite(node));
        writer.WriteByte((byte)(stored is null ? KindOf(node)!.Value : StoredKindOf(node)));
        var children = node.IsWholeRow() ? [] : node.Children;
        writer.WriteUInt64((ulong)children.Length);
        foreach (var child in children)
        {
            Write(writer, child, stored);
        }

        WriteFields(writer, node, stored);
    }

    private static void WriteFields(CodecWriter writer, Expression node, TreeTables? stored)
    {
        switch (node)
        {
            case Constant constant:
                WriteType(writer, constant.Type, stored);
                writer.WriteValue(constant.Type, constant.Value);
                break;
            case ColumnRef column when stored is not null:
                stored.WriteColumn(writer, column);
                break;
            case ColumnRef column:
                writer.WriteInt32(column.Column);
                writer.WriteType(column.Type);
                break;
            case Comparison comparison:
                writer.WriteString(comparison.Operator.Symbol());
                break;
            case Quantified test:
                writer.WriteString(test.Operator.Symbol());
                writer.WriteBool(test.IsAll);
                break;
            case Cast cast:
                WriteType(writer, cast.Type, stored);
                writer.WriteBool(cast.Truncates);
                break;
            case Call when node.IsWholeRow():
                stored!.WriteWholeRow(writer, node);
                break;
            case Call call when SpecialForms.TestOf(call.Function) is var (test, isAll):
                writer.WriteString(test.ToString());
                writer.WriteBool(isAll);
                break;
            case Call call:
                writer.WriteString(Signatures.Of(call.Function) ?? call.Function.ToString());
                WriteType(writer, call.Type, stored);
                break;
            case Case or Coalesce or ArrayConstructor:
                WriteType(writer, node.Type, stored);
                break;
            case FunctionCall call:
                WriteFunction(writer, call, stored!);
                break;
            case NextValue or SequenceValue { IsLast: false }:
                stored!.WriteLink(writer, ((LinkedCall)node).Link);
                break;
            case RowField field:
                stored!.WriteLink(writer, field.Link);
                stored.WriteType(writer, field.Type);
                break;
            case KeywordValue value:
                writer.WriteString(value.Keyword);
                break;
        }
    }

    private static void WriteFunction(CodecWriter writer, FunctionCall call, TreeTables stored)
    {
        stored.WriteLink(writer, call.Link);
        writer.WriteList(call.ParameterTypes, stored.WriteType);
        writer.WriteBool(call.IsVariadic);
        stored.WriteType(writer, call.Type);
        writer.WriteList(call.Defaults, static (w, position) => w.WriteInt32(position));
    }

    private static void WriteType(CodecWriter writer, SqlType type, TreeTables? stored)
    {
        if (stored is null)
        {
            writer.WriteType(type);
        }
        else
        {
            stored.WriteType(writer, type);
        }
    }

    private static SqlType ReadType(ref CodecReader reader, TreeTables? stored) => stored?.ReadType(ref reader) ?? reader.ReadType();

    private static Expression Read(ref CodecReader reader, int columns, TreeTables? stored, int levelsLeft)
    {
        if (levelsLeft < 0)
        {
            throw new CodecException("an expression has too many levels");
        }

        var (kind, read) = (reader.ReadEnum<NodeKind>("kind of expression"), ImmutableArray.CreateBuilder<Expression>());
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            read.Add(Read(ref reader, columns, stored, levelsLeft - 1));
        }

        var children = read.DrainToImmutable();
        var node = (kind, children) switch
        {
            (NodeKind.Constant, []) when ReadType(ref reader, stored) is var type => new Constant(reader.ReadValue(type), type),
            (NodeKind.Column, []) when stored is not null => stored.ReadColumn(ref reader),
            (NodeKind.Column, []) when reader.ReadInt32() is >= 0 and var id && id < columns => new ColumnRef(id, reader.ReadType()),
            (NodeKind.Comparison, [var left, var right]) => new Comparison(ReadOperator(ref reader), left, right),
            (NodeKind.IsDistinct, [var left, var right]) => new IsDistinct(left, right),
            (NodeKind.InList, [var operand, .. var items]) => new InList(operand, items),
            (NodeKind.Quantified, [var left, { Type.Element: not null } array]) =>
                new Quantified(ReadOperator(ref reader), left, array, reader.ReadBool()),
            (NodeKind.And, _) => new And(children),
            (NodeKind.Or, _) => new Or(children),
            (NodeKind.Not, [var operand]) => new Not(operand),
            (NodeKind.IsNull, [var operand]) => new IsNull(operand),
            (NodeKind.Case, [_, _, _, ..]) => CaseOf(children, ReadType(ref reader, stored)),
            (NodeKind.Coalesce, _) => new Coalesce(children, ReadType(ref reader, stored)),
            (NodeKind.Array, _) => new ArrayConstructor(children, ReadType(ref reader, stored)),
            (NodeKind.Cast, [var operand]) => new Cast(operand, ReadType(ref reader, stored), reader.ReadBool()),
            (NodeKind.Call, _) =>
                new Call(Find<ScalarFunction>(reader.ReadString(), children.Length), children, ReadType(ref reader, stored)),
            _ => (stored is null ? null : ReadStored(ref reader, kind, children, stored))
                ?? throw new CodecException($"an expression of the kind {kind} has wrong operands"),
        };
        if (stored is null && node.OwnVolatility != Volatility.Immutable)
        {
            throw new CodecException("an expression is not immutable");
        }

        return node;
    }

    private static Expression? ReadStored(ref CodecReader reader, NodeKind kind, ImmutableArray<Expression> children, TreeTables stored) =>
        (kind, children) switch
        {
            (NodeKind.Collate, [var operand]) => new Cast(operand, stored.ReadType(ref reader), reader.ReadBool()) { IsCollate = true },
            (NodeKind.QuantifiedCall, [_, _]) => new Call(
                SpecialForms.Quantified(Find<ScalarFunction>(reader.ReadString(), 2), reader.ReadBool()), children, SqlType.Boolean),
            (NodeKind.FunctionCall, _) => new FunctionCall(
                stored.ReadLink(ref reader), reader.ReadList(stored.ReadType), reader.ReadBool(), children, stored.ReadType(ref reader))
            {
                Defaults = reader.ReadList(static (ref r) => r.ReadInt32()),
            },
            (NodeKind.SequenceValue, [] or [_, _]) => new SequenceValue(stored.ReadLink(ref reader), children),
            (NodeKind.VariadicCall, _) when VariadicCalls.TakingArray(Find<ScalarFunction>(reader.ReadString(), children.Length))
                is { } function => new Call(function, children, stored.ReadType(ref reader)),
            (NodeKind.LastValue, []) => SequenceValue.Last,
            (NodeKind.NextValue, []) => new NextValue(stored.ReadLink(ref reader)),
            (NodeKind.Keyword, [var value]) => new KeywordValue(reader.ReadString(), value),
            (NodeKind.WholeRow, []) => stored.ReadWholeRow(ref reader),
            (NodeKind.RowField, [_]) => new RowField(stored.ReadLink(ref reader), children, stored.ReadType(ref reader)),
            _ => null,
        };

    private static ComparisonOperator ReadOperator(ref CodecReader reader) =>
        ComparisonOperators.Find(reader.ReadString()) ?? throw new CodecException("a comparison has an unknown operator");

    // The branches are pairs, so the number of children shows whether an operand comes before them.
    private static Case CaseOf(ImmutableArray<Expression> children, SqlType type)
    {
        var operand = children.Length % 2 == 0 ? children[0] : null;
        var branches = children[(operand is null ? 0 : 1)..^1].Chunk(2).Select(static pair => new CaseBranch(pair[0], pair[1]));
        return new(operand, [.. branches], children[^1], type);
    }

    private static T Find<T>(string signature, int arguments)
        where T : Routine
    {
        if (Signatures.Find(signature) is not T routine
            || arguments < routine.Parameters.Length || (arguments > routine.Parameters.Length && !routine.IsVariadic))
        {
            throw new CodecException($"this build has no function {ValueLimits.Excerpt(signature)} for {arguments} arguments");
        }

        return routine;
    }

    // A class of its own, because to build the catalog of functions takes too long for the thread of a node.
    private static class Signatures
    {
        private static readonly Dictionary<string, Routine> s_routines = FunctionCatalog.BuiltIn.All
            .Concat([SpecialForms.NullIf, SpecialForms.Greatest, SpecialForms.Least, SpecialForms.Subscript])
            .DistinctBy(static routine => routine.ToString()).ToDictionary(static routine => routine.ToString(), StringComparer.Ordinal);

        private static readonly Dictionary<Routine, string> s_texts =
            s_routines.ToDictionary(static pair => pair.Value, static pair => pair.Key);

        // Nodes of the cluster version 3 cannot read these, so no fragment has them.
        private static readonly Dictionary<string, Routine> s_onlyStored = RecordForms.All.Add(ArraySlice.Function)
            .ToDictionary(static one => one.ToString(), Routine (one) => one, StringComparer.Ordinal);

        public static string? Of(Routine routine) => s_texts.GetValueOrDefault(routine);

        public static Routine? Find(string signature) =>
            s_routines.GetValueOrDefault(signature) ?? s_onlyStored.GetValueOrDefault(signature);
    }
}
