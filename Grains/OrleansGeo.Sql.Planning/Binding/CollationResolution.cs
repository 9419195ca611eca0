using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Finds the collation that a name means. Those of pg_catalog come first, and then those on the search path.</summary>
internal static class CollationResolution
{
    /// <summary>Returns null for the default collation.</summary>
    /// <param name="catalog">Null for an expression in the definition of a table, which can name only predefined collations.</param>
    /// <exception cref="SqlException">There is no such collation.</exception>
    public static Collation? Find(TableSyntax name, ICollationCatalog? catalog)
    {
        if (!TryFind(name, catalog, out var found))
            throw Missing(name, catalog);
        return found;
    }

    /// <summary>Does the same for the COLLATE of an expression.</summary>
    /// <exception cref="SqlException">There is no such collation.</exception>
    public static Collation? Bind(TableSyntax name, BindingContext statement)
    {
        var found = statement.View?.Collations.FirstOrDefault(one => (one.Schema, one.Name) == (name.Schema?.Text, name.Name.Text))
            ?? Find(name, statement.Catalog);
        if (found is { IsPredefined: false })
            statement.NewView?.NoteCollation(name, found);
        return found;
    }

    public static bool TryFind(TableSyntax name, ICollationCatalog? catalog, out Collation? collation)
    {
        if (name.Schema is null or { Text: BuiltInObjects.CatalogSchema } && PredefinedCollations.TryFind(name.Name.Text, out collation))
        {
            if (collation is null && name.Name.Text != "default" && catalog is { HasAsciiCase: true })
                throw SqlException.Unsupported($"the collation \"{name.Name.Text}\" in a database with LC_CTYPE \"C\"", name.Offset);
            return true;
        }
        collation = catalog?.Path.For(name.Schema?.Text).Select(schema => catalog.FindCollation(schema, name.Name.Text))
            .FirstOrDefault(found => found is not null);
        return collation is not null;
    }

    public static SqlException Missing(TableSyntax name, ICollationCatalog? catalog) => name.Schema switch
    {
        _ when catalog is null =>
            SqlException.Unsupported($"the collation \"{name.Name.Text}\" in a check, a default or USING", name.Offset),
        { } schema when !SearchPath.IsBuiltIn(schema.Text) && !catalog.HasSchema(schema.Text) => TableResolution.NoSchema(schema),
        _ => PredefinedCollations.Missing(name.Name.Text, name.Offset),
    };

    /// <summary>Reads a <see cref="Collation.Declaration"/> with the word COLLATE before it; null if that does not come next.</summary>
    public static Collation? ParseDeclared(TokenCursor tokens)
    {
        if (CollationParser.TryParseClause(tokens) is not { } name)
            return null;
        if (name.Schema is not { Text: not BuiltInObjects.CatalogSchema } schema || !tokens.At("("))
        {
            if (!TryFind(name, catalog: null, out var predefined))
                throw SqlException.Unsupported($"the collation \"{name.Name.Text}\" without its schema and its options", name.Offset);
            return predefined;
        }

        var options = CollationParser.ParseOptions(tokens);
        var collation = Collation.OfIcu(schema.Text, name.Name.Text, options.Locale, options.IsDeterministic);
        return options is { IsDeterministic: false, Version: { } version } ? collation.WithVersion(version) : collation;
    }
}
