using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>A name. Without quotes, its ASCII letters are in lower case.</summary>
internal readonly record struct Identifier(string Text, bool IsQuoted, int Offset);

/// <summary>A type by its name in PostgreSQL's catalog, such as <c>int4</c> for INTEGER.</summary>
internal sealed record TypeSyntax(string Name, ImmutableArray<int> Modifiers, bool IsArray, int Offset)
{
    /// <summary>The schema in its name; null for none, and for pg_catalog.</summary>
    public string? Schema => QuotedNames.IndexOf(Name, '.') < 0 ? null : QualifiedNames.SchemaOf(Name);

    public string LocalName => QuotedNames.IndexOf(Name, '.') < 0 ? QualifiedNames.NameOf(Name) : QualifiedNames.LocalOf(Name);

    /// <summary>Returns the <see cref="Name"/> of a type that is written with a schema.</summary>
    public static string NameOf(string schema, string name) => $"{QualifiedNames.PartOf(schema)}.{QualifiedNames.PartOf(name)}";
}

/// <summary>An expression as it was written. The offset is that of the operator if there is one, else that of the first token.</summary>
internal abstract record ExpressionSyntax(int Offset);

internal enum LiteralKind
{
    Null,
    Boolean,
    Number,
    String,
}

internal sealed record LiteralSyntax(LiteralKind Kind, string Text, int Offset) : ExpressionSyntax(Offset);

/// <summary>A parameter. <c>$1</c> has the number 1.</summary>
internal sealed record ParameterSyntax(int Number, int Offset) : ExpressionSyntax(Offset);

/// <summary>A column. The qualifier is empty, a table, or a schema and a table.</summary>
internal sealed record ColumnSyntax(ImmutableArray<Identifier> Qualifier, Identifier Name, int Offset) : ExpressionSyntax(Offset);

internal sealed record StarSyntax(ImmutableArray<Identifier> Qualifier, int Offset) : ExpressionSyntax(Offset);

/// <summary>An operator by its symbol, which is <c>~~</c> for LIKE. A prefix operator has no left operand.</summary>
internal sealed record OperatorSyntax(string Symbol, ExpressionSyntax? Left, ExpressionSyntax Right, int Offset) : ExpressionSyntax(Offset);

/// <summary>A whole chain of AND, or of OR.</summary>
internal sealed record LogicalSyntax(bool IsAnd, ImmutableArray<ExpressionSyntax> Operands, int Offset) : ExpressionSyntax(Offset);

internal sealed record NotSyntax(ExpressionSyntax Operand, int Offset) : ExpressionSyntax(Offset);

internal enum IsTest
{
    Null,
    True,
    False,
    Unknown,
}

internal sealed record IsSyntax(ExpressionSyntax Operand, IsTest Test, bool IsNegated, int Offset) : ExpressionSyntax(Offset);

internal sealed record IsDistinctSyntax(ExpressionSyntax Left, ExpressionSyntax Right, bool IsNegated, int Offset)
    : ExpressionSyntax(Offset);

internal sealed record BetweenSyntax(
    ExpressionSyntax Operand, ExpressionSyntax Low, ExpressionSyntax High, bool IsNegated, bool IsSymmetric, int Offset)
    : ExpressionSyntax(Offset);

internal sealed record InListSyntax(ExpressionSyntax Operand, ImmutableArray<ExpressionSyntax> Items, bool IsNegated, int Offset)
    : ExpressionSyntax(Offset);

/// <summary>ANY or ALL over an array.</summary>
internal sealed record QuantifiedArraySyntax(string Symbol, ExpressionSyntax Left, bool IsAll, ExpressionSyntax Array, int Offset)
    : ExpressionSyntax(Offset);

/// <summary>ANY or ALL over a query. IN is <c>= ANY</c>.</summary>
internal sealed record QuantifiedQuerySyntax(string Symbol, ExpressionSyntax Left, bool IsAll, SubquerySyntax Subquery, int Offset)
    : ExpressionSyntax(Offset);

internal enum SubqueryForm
{
    Scalar,
    Exists,
    Array,
}

/// <summary>A query in an expression. By its text the binder recognises it in GROUP BY and ORDER BY.</summary>
internal sealed record SubquerySyntax(SubqueryForm Form, QuerySyntax Query, ReadOnlyMemory<char> Text, int Offset)
    : ExpressionSyntax(Offset);

internal sealed record WhenSyntax(ExpressionSyntax Condition, ExpressionSyntax Result, int Offset);

internal sealed record CaseSyntax(ExpressionSyntax? Operand, ImmutableArray<WhenSyntax> Branches, ExpressionSyntax? Else, int Offset)
    : ExpressionSyntax(Offset);

internal sealed record CastSyntax(ExpressionSyntax Operand, TypeSyntax Type, int Offset) : ExpressionSyntax(Offset);

internal sealed record CollateSyntax(ExpressionSyntax Operand, TableSyntax Collation, int Offset) : ExpressionSyntax(Offset);

/// <summary>A call of a function, an aggregate or a window function. Forms such as <c>trim(x FROM y)</c> are calls too.</summary>
internal sealed record CallSyntax(string Name, ImmutableArray<ExpressionSyntax> Arguments, int Offset) : ExpressionSyntax(Offset)
{
    public bool HasStar { get; init; }

    public bool IsDistinct { get; init; }

    public ImmutableArray<OrderSyntax> OrderBy { get; init; } = [];

    /// <summary>Whether <see cref="OrderBy"/> is that of WITHIN GROUP.</summary>
    public bool IsWithinGroup { get; init; }

    public ExpressionSyntax? Filter { get; init; }

    public WindowSyntax? Over { get; init; }

    /// <summary>The schema that was written, or null. <see cref="Name"/> has it too, unless the function is built in.</summary>
    public string? Schema { get; init; }

    /// <summary>True after CALL.</summary>
    public bool IsOfProcedure { get; init; }

    public RoutineName RoutineName =>
        new(Schema, Schema is not null && Name.StartsWith($"{Schema}.", StringComparison.Ordinal) ? Name[(Schema.Length + 1)..] : Name);

    /// <summary>True if a function with this name is built in.</summary>
    public bool IsBuiltIn => BuiltInSchema.HasFunction(Name);
}

/// <summary>An argument with a name, or else after VARIADIC.</summary>
internal sealed record ArgumentSyntax(string? Name, ExpressionSyntax Value, int Offset) : ExpressionSyntax(Offset);

/// <summary>A keyword that has a value and is not a function: COALESCE, NULLIF, GREATEST, LEAST, CURRENT_DATE and their like.</summary>
internal sealed record KeywordCallSyntax(string Keyword, ImmutableArray<ExpressionSyntax> Arguments, int Offset) : ExpressionSyntax(Offset);

internal sealed record ArraySyntax(ImmutableArray<ExpressionSyntax> Elements, int Offset) : ExpressionSyntax(Offset);

internal sealed record SubscriptSyntax(ExpressionSyntax Operand, ExpressionSyntax Index, int Offset) : ExpressionSyntax(Offset);

internal sealed record SliceSyntax(ExpressionSyntax Operand, ExpressionSyntax? Lower, ExpressionSyntax? Upper, int Offset)
    : ExpressionSyntax(Offset);

/// <summary>A field of a record. Without a name it is <c>(record).*</c>.</summary>
internal sealed record FieldSyntax(ExpressionSyntax Operand, Identifier? Name, int Offset) : ExpressionSyntax(Offset);

/// <summary>A row constructor, with the keyword ROW or only in parentheses.</summary>
internal sealed record RowSyntax(ImmutableArray<ExpressionSyntax> Fields, bool HasKeyword, int Offset) : ExpressionSyntax(Offset);
