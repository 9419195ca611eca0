using System.Text;
using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the name of a relation in a text value, such as the argument of nextval.</summary>
internal static class RelationNames
{
    /// <summary>Follows the rules of names in a statement, except that no word is reserved.</summary>
    /// <param name="database">The database that may precede the schema; null if none may.</param>
    public static TableSyntax Parse(string text, int offset, string? database = null)
    {
        var (parts, next) = (new List<Identifier>(), 0);
        text = text.Trim();
        do
        {
            var (part, isQuoted) = (new StringBuilder(), next < text.Length && text[next] == '"');
            var isOpen = false;
            for (; next < text.Length && (isOpen || text[next] != '.'); next++)
            {
                if (!isQuoted)
                    part.Append(char.IsAsciiLetterUpper(text[next]) ? char.ToLowerInvariant(text[next]) : text[next]);
                else if (text[next] != '"' && !isOpen)
                    throw InvalidName(offset);
                else if (text[next] != '"')
                    part.Append(text[next]);
                else if ((isOpen = !isOpen) && next > 0 && text[next - 1] == '"')
                    part.Append('"');
            }

            var name = isQuoted ? part.ToString() : part.ToString().Trim();
            if (isOpen || name.Length == 0)
                throw InvalidName(offset);
            parts.Add(new(Truncate(name), isQuoted, offset));
        }
        while (next++ < text.Length);
        return parts switch
        {
            [var single] => new(null, single, offset),
            [var schema, var last] => new(schema, last, offset),
            [var first, var schema, var last] when first.Text == database => new(schema, last, offset),
            _ => throw SqlException.Unsupported("a name with a database", offset),
        };
    }

    // A sequence that has no stored name is known as table_column_seq, however long that is.
    private static string Truncate(string name) => name.EndsWith("_seq", StringComparison.Ordinal) ? name : NameLength.Truncate(name);

    private static SqlException InvalidName(int offset) => new(SqlStates.InvalidName, "invalid name syntax", offset);
}
