using System.Text;

namespace OrleansGeo.Files;

/// <summary>
/// Finds the columns of a table by the names that people write: <c>First Name</c> is <c>first_name</c> or <c>firstName</c>.
/// </summary>
internal sealed class ColumnNames(FileTable table)
{
    /// <summary>The maximum length of a name in a file.</summary>
    public const int CharsMax = 1_000;

    private const int NameCharsMax = 63;
    private const string Accented = "àáâãäåąçćčďèéêëěęìíîïłñńňòóôõöøőřśšşťùúûüůűýÿźżž";
    private const string Unaccented = "aaaaaaacccdeeeeeeiiiilnnnooooooorssstuuuuuuyyzzz";

    private readonly Dictionary<string, int> _exact =
        table.Columns.Index().ToDictionary(static one => one.Item.Name, static one => one.Index);
    private readonly ILookup<string, int> _loose =
        table.Columns.Index().ToLookup(static one => KeyOf(one.Item.Name), static one => one.Index);

    /// <summary>Returns the position of the column with this name; -1 if there is none, or if several are equally close.</summary>
    public int Find(string name, int field)
    {
        if (name.Length is 0 or > CharsMax)
        {
            return -1;
        }

        var valid = ToValid(name, field);
        return _exact.TryGetValue(valid, out var position) ? position : _loose[KeyOf(valid)].ToArray() is [var only] ? only : -1;
    }

    /// <summary>Returns a name that a column can have. A name in another script is replaced by the number of its field.</summary>
    public static string ToValid(string name, int field)
    {
        var valid = new StringBuilder();
        var isGap = false;
        foreach (var c in name.Replace("ß", "ss", StringComparison.Ordinal))
        {
            var plain = Accented.IndexOf(char.ToLowerInvariant(c), StringComparison.Ordinal) is >= 0 and var at
                ? char.IsUpper(c) ? char.ToUpperInvariant(Unaccented[at]) : Unaccented[at]
                : c;
            if (char.IsAsciiLetterOrDigit(plain) || (plain is '_' or '-' && valid.Length > 0 && !isGap))
            {
                valid.Append(isGap && valid.Length > 0 ? "_" : "").Append(plain);
                isGap = false;
            }
            else if (char.IsLetterOrDigit(plain))
            {
                return $"column_{field + 1}";
            }
            else
            {
                // Some systems store an accent as a character after its letter.
                isGap |= plain is not (>= '\u0300' and <= '\u036F');
            }
        }

        valid.Insert(0, valid.Length == 0 ? $"column_{field + 1}" : char.IsAsciiDigit(valid[0]) ? "column_" : "");
        return valid.ToString(0, Math.Min(valid.Length, NameCharsMax));
    }

    private static string KeyOf(string valid) => string.Concat(valid.Where(char.IsAsciiLetterOrDigit)).ToUpperInvariant();
}
