using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// Declares a system table that has one row for each item. A column without a value is null. In pg_catalog it is 0, false or an empty
/// "char" if it has such a type.
/// </summary>
/// <param name="oid">The oid of the table.</param>
/// <param name="name">The name, with its schema unless that is pg_catalog.</param>
/// <param name="columns">The names in their order. A name has a colon and its type, or else the type of the next name.</param>
internal sealed class SystemTableBuilder<T>(long oid, string name, string columns)
{
    private readonly Dictionary<string, Func<T, EvaluationContext, object?>> _values = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SystemColumnRole> _roles = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Func<DatabaseObjects, SqlValue, IEnumerable<T>>> _keys = new(StringComparer.Ordinal);

    /// <summary>Sets the value of a column: a number, a boolean, a text, a letter or its enum, integers, a SqlValue, or null.</summary>
    public SystemTableBuilder<T> With(string column, Func<T, object?> value) => WithContext(column, (item, _) => value(item));

    public SystemTableBuilder<T> WithContext(string column, Func<T, EvaluationContext, object?> value)
    {
        _values.Add(column, value);
        return this;
    }

    public SystemTableBuilder<T> WithCatalog(string column, Func<T, CatalogSnapshot, object?> value) =>
        WithContext(column, (item, context) => value(item, CatalogSnapshot.Of(context)));

    /// <summary>Makes a column of oids a key. The function returns the items that have a value in it, in the order of all items.</summary>
    public SystemTableBuilder<T> WithOidKey(string column, Func<DatabaseObjects, long, IEnumerable<T>> find)
    {
        _keys.Add(column, (objects, oid) => find(objects, oid.AsInt64));
        return this;
    }

    /// <summary>Does the same for a column of names.</summary>
    public SystemTableBuilder<T> WithNameKey(string column, Func<DatabaseObjects, string, IEnumerable<T>> find)
    {
        _keys.Add(column, (objects, text) => find(objects, text.AsText));
        return this;
    }

    /// <summary>Gives some columns the same value in all rows.</summary>
    public SystemTableBuilder<T> WithConstant(object? value, params string[] names) =>
        names.Aggregate(this, (table, column) => table.With(column, _ => value));

    public SystemTableBuilder<T> WithRole(string column, SystemColumnRole role)
    {
        _roles.Add(column, role);
        return this;
    }

    /// <summary>Returns a table whose items are the same in all databases and at all times.</summary>
    public SystemTable Of(IEnumerable<T> items) =>
        Build(_ => items, showsDefinitions: false) with { IsEmpty = items.TryGetNonEnumeratedCount(out var count) && count == 0 };

    /// <summary>Returns a table whose items are objects of the database.</summary>
    public SystemTable Of(Func<CatalogSnapshot, IEnumerable<T>> items) =>
        Build(context => items(CatalogSnapshot.Of(context)), showsDefinitions: true);

    /// <summary>Returns a table whose items depend only on the session.</summary>
    public SystemTable OfSession(Func<EvaluationContext, IEnumerable<T>> items) => Build(items, showsDefinitions: false);

    /// <summary>Returns a table whose items running nodes have. Each statement loads them when it first scans the table.</summary>
    /// <param name="source">See <see cref="LiveReads.ReadAsync"/>. Several tables can share one.</param>
    /// <param name="items">Finds the items in its result, beside the gateway's thread.</param>
    public SystemTable OfLive<TState>(Func<LiveReads, Task<TState>> source, Func<TState, IEnumerable<T>> items) =>
        Build(_ => throw new InvalidOperationException($"{name} was not loaded"), showsDefinitions: false) with
        {
            Live = new LiveTable(async reads =>
            {
                var state = await reads.ReadAsync(source);
                return Build(_ => items(state), showsDefinitions: false);
            }),
        };

    private static SqlValue ValueOf(object? value, SqlType type) => value switch
    {
        null => SqlValue.Null,
        SqlValue ready => ready,
        string text => SqlValue.Text(text),
        bool flag => SqlValue.Boolean(flag),
        char letter => SqlValue.Text($"{letter}"),
        Enum => SqlValue.Text($"{(char)(int)value}"),
        int number => type.IsFloat ? SqlValue.Double(number) : SqlValue.Int64(number),
        IEnumerable<int> numbers => SqlValue.Array([.. numbers.Select(static number => SqlValue.Int64(number))]),
        IEnumerable<string> texts => SqlValue.Array([.. texts.Select(static text => SqlValue.Text(text))]),
        _ => SqlValue.Int64((long)value),
    };

    private static object? ZeroOf(SqlType type) => type.Kind switch
    {
        TypeKind.Boolean => false,
        TypeKind.Letter => "",
        (>= TypeKind.SmallInt and <= TypeKind.Real) or TypeKind.Oid or TypeKind.Xid or TypeKind.RegProc => 0,
        _ => null,
    };

    private ImmutableArray<SystemColumn> ParseColumns()
    {
        var (parsed, type) = (new Stack<SystemColumn>(), SqlType.Unknown);
        var declared = columns.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        foreach (var parts in declared.Select(static one => one.Split(':')).Reverse())
        {
            type = parts is [_, var given] ? TypeNames.FindByShortName(given) ?? SqlType.Named(given) : type;
            parsed.Push(new(parts[0], type, _roles.GetValueOrDefault(parts[0]), _keys.ContainsKey(parts[0])));
        }

        return oid < SystemTable.FirstViewOid ? [.. parsed, new("tableoid", SqlType.Oid, SystemColumnRole.TableOid, IsKey: false)]
            : [.. parsed];
    }

    private SystemTable Build(Func<EvaluationContext, IEnumerable<T>> items, bool showsDefinitions)
    {
        var (schema, table) = name.Split('.') is [var first, var last] ? (first, last) : (BuiltInObjects.CatalogSchema, name);
        var all = ParseColumns();
        Invariant.Holds(all.Count(column => _values.ContainsKey(column.Name)) == _values.Count);
        Invariant.Holds(all.Count(static column => column.IsKey) == _keys.Count);
        var values = all.Select(column => _values.GetValueOrDefault(column.Name)
            ?? ((_, _) => column.Role == SystemColumnRole.TableOid ? oid
                : schema == BuiltInObjects.CatalogSchema ? ZeroOf(column.Type) : null)).ToArray();
        return new(oid, schema, table, all, showsDefinitions, (context, positions, key) => Find(context, key).Select(item =>
            positions.Select(position => ValueOf(values[position](item, context), all[position].Type)).ToArray()));

        IEnumerable<T> Find(EvaluationContext context, SystemKeyValue? key) => key switch
        {
            null => items(context),
            { Value.IsNull: true } => [],
            _ => _keys[all[key.Position].Name](CatalogSnapshot.Of(context).Objects, key.Value),
        };
    }
}
