using System.Text;
using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// Puts the present names of objects into the stored query of a view. Aliases give its tables and columns the names that the query knows,
/// and keep newer columns from taking one of its names. Pure. See docs/adr/0077.
/// </summary>
/// <param name="view">The definition.</param>
/// <param name="find">Returns the record with an identity, or null.</param>
internal sealed class ViewTexts(ViewSpec view, Func<long, TableDescriptor?> find)
{
    /// <summary>Tells whether a table or view needs no schema before its name.</summary>
    public Func<TableDescriptor, bool> IsOnPath { get; init; } = static _ => false;

    // The keywords and names of the query. A name without quotes finds a column in any case.
    private HashSet<string> Words => field ??= Lexer.Split(view.Query)
        .Where(static token => token.Kind is TokenKind.Word or TokenKind.QuotedName).Select(static token => token.Text)
        .ToHashSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the view for the binder.</summary>
    /// <inheritdoc cref="Query" path="/exception"/>
    public SqlTable Describe(string name)
    {
        var calls = ImmutableDictionary.CreateBuilder<int, int>();
        return new(name, [.. view.Columns.Select(static column => new SqlColumn(column.Name, SqlType.Unknown, IsNullable: true))], [], [])
        {
            View = new(Query(calls), Enum.Parse<CheckOption>(view.CheckOption.ToString()))
            {
                Calls = calls.ToImmutable(),
                Collations = [.. view.Collations.Select(DatabaseCollations.CollationOf)],
            },
        };
    }

    /// <summary>Returns the query, whose results have the names <see cref="ViewColumn.NameInQuery"/>.</summary>
    /// <param name="calls">Gets the <see cref="SqlView.Calls"/>; or null.</param>
    /// <exception cref="SqlException">An object is gone, which only an earlier definition can need.</exception>
    public string Query(IDictionary<int, int>? calls = null)
    {
        var (text, copied) = (new StringBuilder(), 0);
        foreach (var name in view.Names)
        {
            var record = find(name.Record) ?? throw Gone();
            text.Append(view.Query, copied, name.Offset - copied);
            if (record.Spec.Kind == RecordKind.Routines && name.Part != ObjectUse.Whole)
            {
                calls?.Add(text.Length, name.Part);
            }

            text.Append(name.Gap switch
            {
                ViewGap.Regclass => Identifiers.QuoteText(DefinitionPrinter.QualifiedNameOf(RelationOf(name, record)))[1..^1],
                ViewGap.Field => Identifiers.Quote((TableFields.Find(record, name.Part) ?? throw Gone()).Name),
                ViewGap.Fields => string.Join(", ", AliasesOf(name, record).Select(static one => Identifiers.Quote(one.Alias))),
                _ => NameOf(name, record) + AliasOf(name, record),
            });
            copied = name.Offset;
        }

        return text.Append(view.Query, copied, view.Query.Length - copied).ToString();
    }

    /// <summary>Returns a query whose results have the names of the view, so that it defines the view without a list of columns.</summary>
    public string Definition()
    {
        var query = Query();
        if (view.Columns.All(static column => column.Name == column.NameInQuery))
        {
            return query;
        }

        var names = view.Columns.Select(static column => Identifiers.Quote(column.Name)).ToArray();
        return ResultRenaming.TryRename(query, [.. view.Columns.Select(static column => (column.NameInQuery, column.Name))])
            ?? $"SELECT * FROM ({query}) AS query({string.Join(", ", names)})";
    }

    private static SqlException Gone() => new(SqlStates.UndefinedTable, "a view needs an object that does not exist any more");

    // Returns the stored name of a record, or of its index or serial.
    private static string RelationOf(ViewName name, TableDescriptor record) => ObjectUses.UseOf(name, record) switch
    {
        { Index: { } index } => QualifiedNames.Beside(record.Spec.Name, index),
        { Part: ObjectUse.PrimaryKey } => QualifiedNames.Beside(record.Spec.Name, record.Spec.KeyName()),
        { IsOfSerial: true, Part: var id } =>
            SerialLinks.To(record, (record.Spec.Columns.ElementAtOrDefault(record.ColumnIds.IndexOf(id)) ?? throw Gone()).Name).Name,
        _ => RowlessObjects.NameInSql(record.Spec),
    };

    // A query of a WITH clause could hide a name without a schema.
    private string NameOf(ViewName name, TableDescriptor record)
    {
        var stored = StoredRoutines.In(record.Spec) is [var routine, ..] ? routine.Syntax.Name : null;
        var local = Identifiers.Quote(stored ?? QualifiedNames.LocalOf(RelationOf(name, record)));
        return name.Part == ObjectUse.Whole && IsOnPath(record) && !Words.Contains("with") ? local
            : $"{Identifiers.Quote(QualifiedNames.SchemaOf(record.Spec.Name))}.{local}";
    }

    private List<(string Name, string Alias)> AliasesOf(ViewName name, TableDescriptor record)
    {
        var known = name.Columns.ToDictionary(static one => one.Id, static one => one.Name);
        return [.. TableFields.Of(record).Select(one => (one.Name, known.GetValueOrDefault(one.Id) ?? AliasOfNewer(one, name)))];
    }

    private string AliasOf(ViewName name, TableDescriptor record)
    {
        if (name.Alias is null)
        {
            return "";
        }

        var columns = AliasesOf(name, record);
        var listed = columns.Take(columns.FindLastIndex(static one => one.Name != one.Alias) + 1)
            .Select(static one => Identifiers.Quote(one.Alias)).ToList();
        if (listed.Count > 0)
        {
            return $" {Identifiers.Quote(name.Alias)}({string.Join(", ", listed)})";
        }

        return name.Alias == QualifiedNames.LocalOf(record.Spec.Name) ? "" : $" {Identifiers.Quote(name.Alias)}";
    }

    // A natural join must not find the column on both sides.
    private string AliasOfNewer(ColumnAlias column, ViewName name)
    {
        var place = Words.Contains("natural") ? $"{name.Offset}_" : "";
        return place.Length == 0 && !Words.Contains(column.Name) ? column.Name
            : DefinitionNames.Numbered(number => $"added{number}_{place}{column.Id}", Words.Contains);
    }
}
