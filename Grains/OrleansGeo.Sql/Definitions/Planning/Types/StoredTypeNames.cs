using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Prepares the names of enums in a check, default or index. Its text is bound again without a catalog or a search path, so it can name
/// only the enums of its columns, with their schemas.
/// </summary>
internal static class StoredTypeNames
{
    /// <summary>Returns an expression on the columns of a table with such names.</summary>
    /// <exception cref="SqlException">It names another enum, or a domain.</exception>
    public static WrittenExpression Qualify(WrittenExpression written, TableDraft table) =>
        Qualify(written, table.Catalog, table.Spec.Columns.Select(static column => RowLayout.TypeOf(column).Sql));

    /// <summary>Does the same for columns with some types.</summary>
    public static WrittenExpression Qualify(WrittenExpression written, DefinitionCatalog catalog, IEnumerable<SqlType> types)
    {
        var text = TypeMentions.Replace(written.Text, NameOf);
        return text == written.Text ? written : new(SchemaExpressions.Parse(text), text);

        string? NameOf(string? schema, string name)
        {
            if ((schema is null && TypeNames.IsBuiltIn(name)) || TypeResolution.In(catalog)(schema, name) is not { } type)
            {
                return null;
            }

            return types.Any(one => type.Definition!.Equals(one.WithoutDomain.Definition)) ? type.QualifiedName
                : throw SqlException.Unsupported(
                    $"in a definition, a cast to {type}, which is a domain or the enum of none of its columns,", written.Syntax.Offset);
        }
    }
}
