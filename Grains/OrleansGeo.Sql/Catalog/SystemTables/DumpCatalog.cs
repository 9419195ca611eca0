using System.Text;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// The ways in which the system tables differ for pg_dump, so that its output has all values and all placement, and loads into both
/// PostgreSQL and OrleansGeo. See docs/adr/0062.
/// </summary>
internal sealed class DumpCatalog
{
    /// <summary>pg_dump writes statements for the schema public unless it has the owner, privileges and comment of a new one.</summary>
    public const long DatabaseOwnerOid = 6171;

    public const string DatabaseOwner = "pg_database_owner";
    public const string PublicComment = "standard public schema";

    // No type has this modifier, or a lower one.
    private const int FirstModifier = -2;

    private readonly List<string> _notedTypes = [];
    private readonly Dictionary<(long Table, int Column), int> _modifiers = [];

    public DumpCatalog(IEnumerable<CatalogTable> tables)
    {
        foreach (var column in tables.SelectMany(static table => table.Columns))
        {
            if (ClausesOf(column) is { Length: > 0 } clauses)
            {
                _modifiers[(column.Relation.Oid, column.Number)] = FirstModifier - _notedTypes.Count;
                _notedTypes.Add($"{column.Type.QualifiedName} {DumpNote.Write(clauses)}");
            }
        }
    }

    public static ImmutableArray<string> PublicPrivileges { get; } = [$"{DatabaseOwner}=UC/{DatabaseOwner}", $"=U/{DatabaseOwner}"];

    /// <summary>True for the settings that pg_dump always gives to its connections. Its user can choose any application_name.</summary>
    public static bool IsWantedBy(SqlConnection? connection) => connection is not null && IsWantedBy(connection.Settings);

    /// <inheritdoc cref="IsWantedBy(SqlConnection)"/>
    public static bool IsWantedBy(ImmutableSortedDictionary<string, string> settings) =>
        settings.GetValueOrDefault("synchronize_seqscans") == "off" && settings.GetValueOrDefault(SearchPath.Setting) == "";

    /// <summary>Returns the extensions whose types or functions a table or view uses.</summary>
    public static IEnumerable<BuiltInExtension> ExtensionsOf(TableSpec table)
    {
        var texts = table.Columns.SelectMany(static column => new[] { column.SqlType, column.DefaultFunction, column.GeneratedAs })
            .Concat(table.Indexes.SelectMany(static index => index.Columns.Where(IndexSpec.IsExpression).Append(index.Predicate)))
            .Concat(table.Checks.Select(static check => check.Expression)).Append(table.View?.Query).OfType<string>().ToList();
        return ExtensionsIn(texts);
    }

    private static IEnumerable<BuiltInExtension> ExtensionsIn(List<string> texts)
    {
        var called = texts.SelectMany(CallsIn).Select(static call => BuiltInExtension.OfFunction(call.Name.Text)!);
        return texts.Exists(static text => Lexer.Split(text).Exists(IsCitext))
            ? called.Append(BuiltInExtension.Find(CitextBehavior.Name)!)
            : called;
    }

    /// <summary>Does the same for a domain.</summary>
    public static IEnumerable<BuiltInExtension> ExtensionsOf(DefinedType type) =>
        type is not DomainType { Rules: var rules } domain ? []
        : ExtensionsIn([domain.Base.Name, .. rules.All.Select(static rule => rule.Text)]);

    /// <summary>Does the same for a routine. With check_function_bodies off, its body can be any text.</summary>
    public static IEnumerable<BuiltInExtension> ExtensionsOf(CatalogRoutine routine)
    {
        var declaration = RoutinePrinter.Print(routine.Syntax with { Name = routine.Syntax.Kind }, schema: null);
        try
        {
            return [.. ExtensionsIn([declaration, routine.Syntax.Body])];
        }
        catch (SqlException)
        {
            return ExtensionsIn([declaration]);
        }
    }

    /// <summary>Returns an expression as it was written, with the schema of the functions of extensions. A dump has no path.</summary>
    public static string Qualified(string expression, string schema)
    {
        var (text, result, copied) = (WithoutSchemaOfCitext(TablePrinter.Trimmed(expression)), new StringBuilder(), 0);
        foreach (var (start, name) in CallsIn(text))
        {
            result.Append(text, copied, start - copied).Append(schema).Append('.');
            copied = name.Offset;
        }

        return result.Append(text, copied, text.Length - copied).ToString();
    }

    /// <summary>Returns the modifier that stands for the type of a column and its note; null if it has no note.</summary>
    public int? ModifierOf(CatalogColumn column) =>
        _modifiers.TryGetValue((column.Relation.Oid, column.Number), out var modifier) ? modifier : null;

    /// <inheritdoc cref="ISystemCatalog.DescribeNotedType"/>
    public string? DescribeType(long modifier) =>
        FirstModifier - modifier is >= 0 and var index && index < _notedTypes.Count ? _notedTypes[(int)index] : null;

    // The first column also has the clauses of its table, unless a new table gets them anyway.
    private static string ClausesOf(CatalogColumn column)
    {
        var table = column.Number == 1 ? TablePrinter.ClausesOf(((CatalogTable)column.Relation).Spec) : null;
        var isUsual = table is null || table == $"LOCALITY {TablePrinter.LocalityOf(new TableLocality.Regional())}";
        return $"{(column is { Number: > 0, Spec.Hidden: true } ? "NOT VISIBLE" : "")}{(isUsual ? "" : $" TABLE {table}")}".TrimStart();
    }

    private static bool IsCitext(Token token) => token is { Kind: TokenKind.Word or TokenKind.QuotedName, Text: CitextBehavior.Name };

    // An expression from a dump of PostgreSQL names the type, its operators and its functions in public. Here they are in pg_catalog.
    private static string WithoutSchemaOfCitext(string expression)
    {
        var tokens = Lexer.Split(expression);
        for (var i = tokens.Count - 1; i >= 2; i--)
        {
            if (tokens[i - 1].Is(".") && (IsCitext(tokens[i]) || CitextFunctions.Has(tokens[i].Text)))
            {
                expression = expression[..tokens[i - 2].Offset] + BuiltInObjects.CatalogSchema + expression[tokens[i - 1].Offset..];
            }
        }

        return expression;
    }

    // A call starts at its schema, if it has one.
    private static IEnumerable<(int Start, Token Name)> CallsIn(string expression)
    {
        var tokens = Lexer.Split(expression);
        return tokens.Index()
            .Where(one => one.Item.Kind is TokenKind.Word or TokenKind.QuotedName && tokens[one.Index + 1].Is("(")
                && BuiltInExtension.OfFunction(one.Item.Text) is not null)
            .Select(one => (tokens[one.Index >= 2 && tokens[one.Index - 1].Is(".") ? one.Index - 2 : one.Index].Offset, one.Item));
    }
}
