using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>Writes indexes, constraints and defaults as PostgreSQL does. The pretty form has fewer parentheses and no schema.</summary>
internal static class DefinitionTexts
{
    public static string Of(CatalogIndex index, bool isPretty, CatalogSnapshot catalog) => catalog.InGenerated(
        $"CREATE {(index.Spec.Unique ? "UNIQUE " : "")}INDEX {Identifiers.Quote(index.Name)} ON "
        + $"{(isPretty ? catalog.NameOf(index.Table) : QualifiedNameOf(index.Table))} USING btree ")
        + IndexTexts.OfIndex(index, isPretty, catalog);

    public static string Of(CatalogConstraint constraint, bool isPretty, CatalogSnapshot catalog) => constraint switch
    {
        // Only pg_dump sees such a key. It adds foreign keys after all rows and primary keys, which FOLLOWS needs too.
        { Reference: ({ IsFollowing: true } key, var parent) } =>
            $"CHECK (TRUE) {DumpNote.Write(TablePrinter.FollowsOf(key.Columns, catalog.NameOf(parent)))}",
        { Reference: var (key, parent) } => TablePrinter.ForeignKeyOf(key, catalog.NameOf(parent)),
        { Index: { } index } => KeywordsOf(constraint.Kind) + IndexTexts.OfConstraint(index, catalog),
        _ => $"{KeywordsOf(constraint.Kind)} ({OfCondition(constraint, isPretty, catalog)})",
    };

    public static string KeywordsOf(ConstraintKind kind) => kind switch
    {
        ConstraintKind.PrimaryKey => "PRIMARY KEY",
        ConstraintKind.Unique => "UNIQUE",
        ConstraintKind.ForeignKey => "FOREIGN KEY",
        _ => "CHECK",
    };

    public static string KeywordsOf(ForeignKeyAction action) => action switch
    {
        ForeignKeyAction.Restrict => "RESTRICT",
        ForeignKeyAction.Cascade => "CASCADE",
        ForeignKeyAction.SetNull => "SET NULL",
        _ => "NO ACTION",
    };

    public static string OfCondition(CatalogConstraint constraint, bool isPretty, CatalogSnapshot catalog)
    {
        var (check, table) = (TableExpression.Of(constraint.Check!), constraint.Table.Spec);
        var printer = constraint.Domain is null ? catalog.PrinterOf(table, isPretty) : catalog.PrinterOf(static _ => "VALUE", isPretty);
        var bound = constraint.Domain?.Rules.Checks.First(one => one.Name == constraint.Name).Bound ?? check.Bind(table);
        return Of(check, bound, printer, catalog);
    }

    /// <summary>
    /// Returns the text of an expression. A dump has it as it was written, unless that depends on the settings of its reader or may have an
    /// earlier name of a sequence or table.
    /// </summary>
    public static string Of(TableExpression expression, Expression bound, DefinitionPrinter printer, CatalogSnapshot catalog)
    {
        if (!catalog.IsForDump)
        {
            return printer.Print(bound);
        }

        var isWritten = expression is { Text.Length: > 0, Tree: null or { Links.IsEmpty: true } } && !bound.HasTimeConstant()
            && !bound.Contains(RecordForms.IsWholeRow);
        return DumpCatalog.Qualified(isWritten ? expression.Text : printer.Print(bound), catalog.Objects.ExtensionSchema);
    }

    /// <summary>Returns the default of a column, or the expression that computes it; null if it has neither.</summary>
    public static string? OfDefault(CatalogColumn column, CatalogSnapshot catalog) => column switch
    {
        { Rule: { } rule, Relation: CatalogTable table } => TablePrinter.RuleOf(rule, table.Spec),
        { Spec: { GeneratedAs: not null } spec, Relation: CatalogTable table } when TableExpression.Of(spec) is { } value =>
            Of(value, value.Bind(table.Spec), catalog.PrinterOf(table.Spec, isPretty: false), catalog),
        { Spec.Sequence.Kind: SequenceKind.Serial, Relation: CatalogTable table } =>
            OfNextValue(catalog.NameOf(table.Sequences.First(one => one.Owner!.Name == column.Name))),
        { Spec: { UsedSequence: not null } spec, Relation: CatalogTable } =>
            catalog.NameOfSequenceIn(spec) is { } name ? OfNextValue(name) : spec.DefaultFunction,
        { Spec: { } spec and ({ DefaultFunction: not null } or { Tree: not null }) } =>
            OfDefault(new(PlaceKind.Default, spec.DefaultFunction ?? "", spec.Tree), RowDefaults.TreeOf(spec)!, catalog),
        { Spec: { Default: { IsNull: false } value } spec } =>
            PrinterOfValues(catalog).Print(AsWritten(RowLayout.TypeOf(spec).ToSql(value, new()), column.Type.WithoutDomain)),
        _ => null,
    };

    /// <summary>Does the same for a domain.</summary>
    public static string? OfDefault(DomainType? domain, CatalogSnapshot catalog) =>
        domain?.Rules.Default is { } rule ? OfDefault(new(PlaceKind.Default, rule.Text, Tree: null), rule.Bound, catalog) : null;

    /// <summary>Does the same for the text of an expression that gives a value of a type.</summary>
    public static string OfDefault(string text, SqlType type, CatalogSnapshot catalog) =>
        OfDefault(new(PlaceKind.Default, text, Tree: null), TextExpression.Read(text, ExpressionPlace.OfDefault(type)).Bound, catalog);

    /// <summary>Returns the printer of expressions without columns.</summary>
    public static DefinitionPrinter PrinterOfValues(CatalogSnapshot catalog) => catalog.PrinterOf(static _ => "", isPretty: true);

    private static string QualifiedNameOf(CatalogTable table) =>
        table.IsTemporary ? $"{TemporaryNames.Alias}.{Identifiers.Quote(table.Name)}" : table.QualifiedName;

    private static string OfDefault(TableExpression value, Expression bound, CatalogSnapshot catalog) =>
        Of(value, bound, PrinterOfValues(catalog), catalog) is var text && catalog.IsForDump ? TablePrinter.DefaultOf(text) : text;

    // The stored value has the modifiers of its column. Most likely it was written without the padding, and as a plain number.
    private static Constant AsWritten(SqlValue value, SqlType type) => type.Kind switch
    {
        TypeKind.Char => new(SqlValue.Text(value.AsText.TrimEnd(' ')), SqlType.Char),
        TypeKind.Real or TypeKind.Double when !double.IsFinite(value.AsDouble) || value == SqlValue.Double(-0.0) => new(value, type),
        TypeKind.Numeric when type.HasModifiers => Constant.Number(value.AsNumeric.WithoutTrailingZeros().ToString()),
        >= TypeKind.SmallInt and <= TypeKind.Numeric => Constant.Number(type.Format(value)),
        _ => new Constant(value, type.WithoutModifiers),
    };

    private static string OfNextValue(string sequence) => $"nextval({Identifiers.QuoteText(sequence)}::regclass)";
}
