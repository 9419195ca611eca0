using System.Globalization;
using OrleansGeo.Primitives;

namespace OrleansGeo.Expressions;

/// <summary>The layouts of a printed definition.</summary>
internal enum PrintStyle
{
    /// <summary>As a user would write it.</summary>
    Plain,

    /// <summary>As PostgreSQL's pretty form, which shows more casts.</summary>
    Pretty,

    /// <summary>As PostgreSQL's usual form, which also has each operation in parentheses.</summary>
    Full,
}

/// <summary>Writes the tree of a definition as SQL. The text has the same meaning with any settings.</summary>
/// <param name="nameOfColumn">Returns the text for the column with an id.</param>
/// <param name="style">The layout.</param>
internal sealed class DefinitionPrinter(Func<int, string> nameOfColumn, PrintStyle style)
{
    // An operand that binds less than its place needs gets parentheses.
    private enum Level
    {
        Any,
        Or,
        And,
        Not,
        Test,
        Sum,
        Product,
        Atom,
    }

    /// <summary>Returns the text for an enum, a domain or an array of one. By default it has the schema.</summary>
    public Func<SqlType, string> NameOfType { get; init; } = static type => type.QualifiedName;

    /// <summary>Does the same for a function, a sequence or a field.</summary>
    public Func<ObjectLink, string> NameOfObject { get; init; } =
        static link => link.Kind == LinkKind.Column ? Identifiers.Quote(link.Name) : QualifiedNameOf(link.Name);

    /// <summary>Does the same for the row that has the column with an id.</summary>
    public Func<int, string> NameOfRow { get; init; } = static _ => "";

    /// <summary>Returns a stored name with its schema, as SQL writes it.</summary>
    public static string QualifiedNameOf(string stored) =>
        $"{Identifiers.Quote(QualifiedNames.SchemaOf(stored))}.{Identifiers.Quote(QualifiedNames.LocalOf(stored))}";

    /// <summary>Returns the text of a tree.</summary>
    public string Print(Expression tree) =>
        tree is Constant constant ? PrintConstant(constant) : Print(tree.WithWrittenCollations(), Level.Any);

    private static string SymbolOf(bool isAll) => isAll ? "ALL" : "ANY";

    private static bool IsBoolean(Expression node) => node is Constant { Type.Kind: TypeKind.Boolean, Value.IsNull: false };

    private string Print(Expression node, Level place)
    {
        Interrupts.Check();
        var (text, level) = node switch
        {
            ColumnRef column => (nameOfColumn(column.Column), Level.Atom),
            Constant constant => (PrintWidened(constant), Level.Atom),
            KeywordValue value => (value.Keyword, Level.Atom),
            Cast { IsCollate: true } cast =>
                ($"({Print(cast.Operand, Level.Atom)} COLLATE {cast.Type.Collation?.QuotedName ?? "\"default\""})", Level.Atom),
            Cast { Type.HasRecords: true } cast => (Print(cast.Operand, Level.Atom), Level.Atom),
            Cast cast => (WithCast(cast.Operand, cast.Type), Level.Atom),
            And all => (string.Join(" AND ", all.Operands.Select(one => Print(one, Level.And))), Level.And),
            Or any => (string.Join(" OR ", any.Operands.Select(one => Print(one, Level.Or))), Level.Or),
            Not not => PrintNegation(not.Operand),
            IsNull test => ($"{Print(test.Operand, Level.Sum)} IS NULL", Level.Test),
            IsDistinct test when IsBoolean(test.Right) => PrintTruthTest(test, "IS NOT"),
            IsDistinct test => PrintOperator("IS DISTINCT FROM", test.Left, test.Right, Level.Test),
            InList list => PrintList(list, isNegated: false),
            Quantified test => PrintQuantified(test.Operator.Symbol(), test.IsAll, test.Left, test.Array),
            Comparison test => PrintOperator(test.Operator.Symbol(), test.Left, test.Right, Level.Test),
            Case choice => (PrintCase(choice), Level.Atom),
            Coalesce first => ($"COALESCE({PrintAll(first.Operands)})", Level.Atom),
            ArrayConstructor array => ($"ARRAY[{PrintAll(array.Elements)}]", Level.Atom),
            NextValue next => ($"nextval({PrintSequence(next.Link)})", Level.Atom),
            SequenceValue { IsLast: true } => ("lastval()", Level.Atom),
            SequenceValue { Arguments: [] } call => ($"currval({PrintSequence(call.Link)})", Level.Atom),
            SequenceValue call => ($"setval({PrintSequence(call.Link)}, {PrintAll(call.Arguments)})", Level.Atom),
            FunctionCall call => (PrintFunction(call), Level.Atom),
            RowField field => ($"({Print(field.Arguments[0], Level.Any)}).{NameOfObject(field.Link)}", Level.Atom),
            _ when node.IsWholeRow() => ($"{NameOfRow(node.ColumnIds().FirstOrDefault())}.*", Level.Atom),
            _ => PrintCall((Call)node),
        };
        return level < place || (style == PrintStyle.Full && level != Level.Atom) ? $"({text})" : text;
    }

    private (string, Level) PrintNegation(Expression operand) => operand switch
    {
        IsNull test => ($"{Print(test.Operand, Level.Sum)} IS NOT NULL", Level.Test),
        IsDistinct test when IsBoolean(test.Right) => PrintTruthTest(test, "IS"),
        InList list => PrintList(list, isNegated: true),
        _ => ($"NOT {Print(operand, Level.Not)}", Level.Not),
    };

    private (string, Level) PrintTruthTest(IsDistinct test, string verb) =>
        ($"{Print(test.Left, Level.Atom)} {verb} {(((Constant)test.Right).Value.IsTrue ? "TRUE" : "FALSE")}", Level.Test);

    private (string, Level) PrintCall(Call call) => (call.Function, call.Arguments) switch
    {
        (var function, [var left, var array]) when SpecialForms.TestOf(function) is var (test, isAll) =>
            PrintQuantified(test.Name, isAll, left, array),
        ({ IsOperator: true, Name: var symbol }, [var left, var right]) => PrintOperator(
            symbol, left, right, symbol switch { "+" or "-" => Level.Sum, "*" or "/" or "%" => Level.Product, _ => Level.Test }),
        ({ IsOperator: true, Name: var symbol }, [var only]) => ($"{symbol} {Print(only, Level.Atom)}", Level.Any),
        ({ Name: "all_fields_null" }, [var row]) => ($"{PrintContainer(row)} IS NULL", Level.Test),
        ({ Name: "no_field_null" }, [var row]) => ($"{PrintContainer(row)} IS NOT NULL", Level.Test),
        _ => (PrintNamedCall(call), Level.Atom),
    };

    private string PrintNamedCall(Call call) => (call.Function.Name, call.Arguments) switch
    {
        var (name, all) when VariadicCalls.NamedBy(call) is not null =>
            $"{Identifiers.Quote(name)}({PrintAll(all[..^1])}{(all.Length > 1 ? ", " : "")}VARIADIC {Print(all[^1], Level.Any)})",
        ("nullif" or "greatest" or "least" or "row", var all) => $"{call.Function.Name.ToUpperInvariant()}({PrintAll(all)})",
        ("subscript", [var array, var index]) => $"{PrintContainer(array)}[{Print(index, Level.Any)}]",
        ("slice", [var array, var first, var last]) => $"{PrintContainer(array)}[{Print(first, Level.Any)}:{Print(last, Level.Any)}]",
        ("field", [var row, Constant number]) =>
            $"({Print(row, Level.Any)}).{Identifiers.Quote(row.Type.Shape!.Fields[(int)number.Value.AsInt64 - 1].Name)}",
        ("extract", [Constant { Value.Reference: string field }, var source]) when field == Identifiers.Quote(field) =>
            $"EXTRACT({field} FROM {Print(source, Level.Any)})",
        ("timezone", [var zone, var time]) => $"({Print(time, Level.Atom)} AT TIME ZONE {Print(zone, Level.Atom)})",
        var (name, all) => $"{Identifiers.Quote(name)}({PrintAll(all)})",
    };

    private string PrintSequence(ObjectLink link) => $"{Identifiers.QuoteText(NameOfObject(link))}::regclass";

    // The tree has no names of parameters, so only the defaults at the end can be left out.
    private string PrintFunction(FunctionCall call)
    {
        var given = Enumerable.Range(1, call.Arguments.Length).LastOrDefault(count => !call.Defaults.Contains(count - 1));
        var arguments = call.Arguments.Take(given).Select((one, i) =>
            (call.IsVariadic && i == call.Arguments.Length - 1 ? "VARIADIC " : "") + Print(one, Level.Any));
        return $"{NameOfObject(call.Link)}({string.Join(", ", arguments)})";
    }

    private string PrintContainer(Expression value) =>
        value is ColumnRef || value.IsWholeRow() ? Print(value, Level.Atom) : $"({Print(value, Level.Any)})";

    private string PrintCase(Case choice)
    {
        var branches = choice.Branches.Select(one => $"WHEN {Print(one.When, Level.Any)} THEN {Print(one.Then, Level.Any)} ");
        var operand = choice.Operand is null ? "" : $"{Print(choice.Operand, Level.Any)} ";
        return $"CASE {operand}{string.Concat(branches)}ELSE {Print(choice.Else, Level.Any)} END";
    }

    private string PrintAll(IEnumerable<Expression> nodes) => string.Join(", ", nodes.Select(node => Print(node, Level.Any)));

    private string PrintConstant(Constant constant)
    {
        var text = constant.Value.IsNull ? null : constant.Type.Format(constant.Value);
        return (constant.Type.Kind, text) switch
        {
            (TypeKind.Unknown or TypeKind.Record, _) => text is null ? "NULL" : Identifiers.QuoteText(text),
            (_, null) => $"NULL::{NameOf(constant.Type)}",
            (TypeKind.Boolean, _) => constant.Value.IsTrue ? "true" : "false",
            (TypeKind.Integer, [not '-', ..]) => text,
            (TypeKind.Numeric, [>= '0' and <= '9', ..]) when text.Contains('.') => text,
            _ => $"{Identifiers.QuoteText(text)}::{NameOf(constant.Type)}",
        };
    }

    // The binder has computed the cast of a whole number, which PostgreSQL keeps.
    private string PrintWidened(Constant constant) =>
        constant is { Value.IsNull: false, Type.Kind: >= TypeKind.SmallInt and <= TypeKind.Numeric and not TypeKind.Integer }
        && constant.Type.Format(constant.Value) is var text and not "-0" && int.TryParse(text, CultureInfo.InvariantCulture, out var number)
            ? WithCast(new Constant(SqlValue.Int64(number), SqlType.Integer), constant.Type)
            : PrintConstant(constant);

    private string NameOf(SqlType type) => type switch
    {
        { Definition: not null } => NameOfType(type),
        { Kind: TypeKind.Char, Length: null } => "bpchar",
        { Element: { Kind: TypeKind.Char, Length: null } } => "bpchar[]",
        _ => type.ToString(),
    };

    private string WithCast(Expression operand, SqlType type) =>
        $"{(style == PrintStyle.Full ? $"({Print(operand, Level.Any)})" : Print(operand, Level.Atom))}::{NameOf(type)}";

    // The binder compares a varchar without a cast.
    private string PrintOperand(Expression operand, Level place) =>
        operand.Type.Kind == TypeKind.VarChar && style != PrintStyle.Plain ? WithCast(operand, SqlType.Text) : Print(operand, place);

    private (string, Level) PrintOperator(string symbol, Expression left, Expression right, Level level) => level == Level.Test
        ? ($"{PrintOperand(left, Level.Atom)} {symbol} {PrintOperand(right, Level.Atom)}", level)
        : ($"{PrintOperand(left, level)} {symbol} {PrintOperand(right, level + 1)}", level);

    private (string, Level) PrintList(InList list, bool isNegated)
    {
        if (style == PrintStyle.Plain)
        {
            return ($"{Print(list.Operand, Level.Atom)} {(isNegated ? "NOT IN" : "IN")} ({PrintAll(list.Items)})", Level.Test);
        }

        var array = $"ARRAY[{PrintAll(list.Items)}]";
        if (list.Operand.Type.Kind == TypeKind.VarChar)
        {
            array = style == PrintStyle.Pretty ? $"{array}::text[]" : $"({array})::text[]";
        }

        return ($"{PrintOperand(list.Operand, Level.Atom)} {(isNegated ? "<> ALL" : "= ANY")} ({array})", Level.Any);
    }

    // The binder has made one constant of ARRAY[…], which is the usual form here.
    private (string, Level) PrintQuantified(string symbol, bool isAll, Expression left, Expression array)
    {
        var listed = array.Rewrite(static node => node is Constant { Value.Reference: SqlValue[] { Length: > 0 } items, Type: var type }
            ? new ArrayConstructor([.. items.Select(item => new Constant(item, type.Element!))], type)
            : null);
        return ($"{PrintOperand(left, Level.Atom)} {symbol} {SymbolOf(isAll)} ({Print(listed, Level.Any)})", Level.Any);
    }
}
