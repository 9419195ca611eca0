namespace OrleansGeo.Expressions;

/// <summary>
/// Encodes immutable expressions, so that another node can evaluate them. A node is its kind, its children and its own fields. A function
/// is named by its signature, so a build that lacks it refuses the expression and never calls another one.
/// </summary>
internal static class ExpressionCodec
{
    public const int DepthMax = 100;

    // The numbers are sent to other nodes, and never change.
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
    }

    /// <summary>Tells if a node can be written, without regard to its children.</summary>
    public static bool CanWrite(Expression node) => node.OwnVolatility == Volatility.Immutable && KindOf(node) is not null
        && node is not (Cast { Type.HasDomain: true } or Call { Type.Kind: TypeKind.RegType, Arguments: [{ Type.Definition: not null }] })
        && (node is not Call call || Signatures.Of(call.Function) is not null);

    /// <summary>Writes an expression of which each node passes <see cref="CanWrite"/>.</summary>
    public static void WriteExpression(this CodecWriter writer, Expression node)
    {
        Invariant.Holds(CanWrite(node));
        writer.WriteByte((byte)KindOf(node)!.Value);
        writer.WriteList(node.Children, WriteExpression);
        switch (node)
        {
            case Constant constant:
                writer.WriteType(constant.Type);
                writer.WriteValue(constant.Type, constant.Value);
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
                writer.WriteType(cast.Type);
                writer.WriteBool(cast.Truncates);
                break;
            case Call call:
                writer.WriteString(Signatures.Of(call.Function)!);
                writer.WriteType(call.Type);
                break;
            case Case or Coalesce or ArrayConstructor:
                writer.WriteType(node.Type);
                break;
        }
    }

    /// <summary>Reads an expression on the columns from 0 to below <paramref name="columns"/>.</summary>
    /// <exception cref="CodecException">The expression is malformed or too deep, or this build does not know a part of it.</exception>
    public static Expression ReadExpression(this ref CodecReader reader, int columns) => Read(ref reader, columns, depth: 0);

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
        _ => null,
    };

    private static Expression Read(ref CodecReader reader, int columns, int depth)
    {
        var kind = depth <= DepthMax ? reader.ReadEnum<NodeKind>("kind of expression")
            : throw new CodecException($"an expression has more than {DepthMax} levels");
        var read = ImmutableArray.CreateBuilder<Expression>();
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            read.Add(Read(ref reader, columns, depth + 1));
        }

        var children = read.DrainToImmutable();
        Expression node = (kind, children) switch
        {
            (NodeKind.Constant, []) when reader.ReadType() is var type => new Constant(reader.ReadValue(type), type),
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
            (NodeKind.Case, [_, _, _, ..]) => CaseOf(children, reader.ReadType()),
            (NodeKind.Coalesce, _) => new Coalesce(children, reader.ReadType()),
            (NodeKind.Array, _) => new ArrayConstructor(children, reader.ReadType()),
            (NodeKind.Cast, [var operand]) => new Cast(operand, reader.ReadType(), reader.ReadBool()),
            (NodeKind.Call, _) => new Call(Find<ScalarFunction>(reader.ReadString(), children.Length), children, reader.ReadType()),
            _ => throw new CodecException($"an expression of the kind {kind} has wrong operands"),
        };
        return node.OwnVolatility == Volatility.Immutable ? node : throw new CodecException("an expression is not immutable");
    }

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
        where T : Routine =>
        Signatures.Find(signature) is T routine
        && (arguments == routine.Parameters.Length || (routine.IsVariadic && arguments > routine.Parameters.Length))
            ? routine
            : throw new CodecException($"this build has no function {ValueLimits.Excerpt(signature)} for {arguments} arguments");

    // A class of its own, because to build the catalog of functions takes too long for the thread of a node.
    private static class Signatures
    {
        private static readonly Dictionary<string, Routine> s_routines = FunctionCatalog.BuiltIn.All
            .Concat([SpecialForms.NullIf, SpecialForms.Greatest, SpecialForms.Least, SpecialForms.Subscript])
            .DistinctBy(static routine => routine.ToString()).ToDictionary(static routine => routine.ToString(), StringComparer.Ordinal);

        private static readonly Dictionary<Routine, string> s_texts =
            s_routines.ToDictionary(static pair => pair.Value, static pair => pair.Key);

        public static string? Of(Routine routine) => s_texts.GetValueOrDefault(routine);

        public static Routine? Find(string signature) => s_routines.GetValueOrDefault(signature);
    }
}
