using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Returns the enum or domain that a name means, or null. The schema is null if the name has none.</summary>
internal delegate SqlType? TypeLookup(string? schema, string name);

/// <summary>Finds the type that a name means. Those of pg_catalog come first, and then those on the search path.</summary>
internal static class TypeResolution
{
    /// <summary>Returns a type of any kind.</summary>
    /// <exception cref="SqlException">There is no such type, or it is not supported.</exception>
    public static SqlType Find(TypeSyntax syntax, ICollationCatalog catalog)
    {
        try
        {
            return SchemaExpressions.TypeOf(syntax);
        }
        catch (SqlException error) when (error.State == SqlStates.UndefinedObject)
        {
            return FindDefined(syntax, In(catalog)) ?? throw Missing(syntax, catalog, error);
        }
    }

    /// <summary>Returns the type of a name that no built-in type has.</summary>
    /// <param name="unknown">The error if it is no enum or domain either.</param>
    public static SqlType FindDefined(TypeSyntax syntax, Scope scope, SqlException unknown)
    {
        var catalog = scope.Statement.Catalog;
        var columns = scope.Relations.SelectMany(static relation => relation.Columns).Select(static column => column.Value.Type);
        var type = FindDefined(syntax, catalog is null ? scope.Clause.Types ?? Among(columns) : In(catalog))
            ?? throw (TableResolution.TryFind(TableOf(syntax), catalog) is null ? Missing(syntax, catalog, unknown)
                : SqlException.Unsupported("the row type of a table", syntax.Offset));
        if (scope.Statement.NewView is { } view && type.Definition!.Identity is var (schema, name, _))
        {
            if (name != syntax.LocalName)
                throw SqlException.Unsupported($"{syntax.LocalName} in a view, instead of {type},", syntax.Offset);
            view.NoteObject(syntax.Offset, QualifiedNames.Join(schema, name));
        }

        return type;
    }

    /// <summary>Binds a call such as <c>mood('ok')</c>. Returns null unless it means a cast to an enum or domain.</summary>
    public static Expression? TryBindAsCast(CallSyntax call, ImmutableArray<Expression> arguments, Scope scope)
    {
        var (schema, name) = call.RoutineName;
        if (call.IsBuiltIn || arguments is not [var operand] || scope.Statement.Catalog is not { } catalog
            || In(catalog)(schema, name) is not { } type)
            return null;

        // As in PostgreSQL, the value must keep its form or be converted through its text.
        if (operand.Type.Kind != TypeKind.Unknown && !operand.Type.HasKindOf(type) && !operand.Type.IsString && !type.IsString)
            return null;
        var syntax = new TypeSyntax(schema is null ? QualifiedNames.PartOf(name) : TypeSyntax.NameOf(schema, name), [], false, call.Offset);
        return scope.Resolver.Convert(operand, ExpressionBinder.BindType(syntax, scope), CastContext.Explicit);
    }

    public static TypeLookup In(ICollationCatalog catalog) => On(catalog.Path, catalog.FindType);

    /// <summary>Searches a path, given a search in one schema. The name of an array is that of its elements after an underscore.</summary>
    public static TypeLookup On(SearchPath path, Func<string, string, SqlType?> find) => (schema, name) => path.For(schema)
        .Select(one => find(one, name) ?? (name is ['_', .. var element] ? ArrayOf(find(one, element)) : null))
        .FirstOrDefault(static type => type is not null);

    /// <summary>Finds the enums that some types have. A stored expression is bound without a catalog, so it can name no others.</summary>
    public static TypeLookup Among(IEnumerable<SqlType> types) => (schema, name) => types
        .Select(static type => (type.Element ?? type).Enum)
        .FirstOrDefault(one => one?.Identity.Name == name && one.Identity.Schema == schema)?.Type;

    private static SqlType? FindDefined(TypeSyntax syntax, TypeLookup lookup)
    {
        var type = lookup(syntax.Schema, syntax.LocalName);
        if (type is not null && !syntax.Modifiers.IsEmpty)
            throw new SqlException(SqlStates.SyntaxError, $"type modifier is not allowed for type \"{syntax.LocalName}\"", syntax.Offset);

        return syntax.IsArray ? ArrayOf(type) : type;
    }

    /// <summary>Returns the table whose row type a name would mean.</summary>
    public static TableSyntax TableOf(TypeSyntax syntax) => new(
        syntax.Schema is { } schema ? new Identifier(schema, IsQuoted: true, syntax.Offset) : null,
        new(syntax.LocalName, IsQuoted: true, syntax.Offset), syntax.Offset);

    private static SqlType? ArrayOf(SqlType? element)
    {
        if (element?.Domain is not null)
            throw SqlException.Unsupported("an array of a domain");
        return element?.ToArray();
    }

    private static SqlException Missing(TypeSyntax syntax, ICollationCatalog? catalog, SqlException unknown) =>
        syntax.Schema is { } schema && catalog?.HasSchema(schema) == false
            ? TableResolution.NoSchema(new(schema, IsQuoted: true, syntax.Offset))
            : unknown.At(syntax.Offset);
}
