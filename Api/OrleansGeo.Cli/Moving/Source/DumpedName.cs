namespace OrleansGeo.Cli.Moving.Source;

/// <summary>The name of an object with its schema, both without quotes. A dump names all objects of users in this way.</summary>
internal readonly record struct DumpedName(string Schema, string Name)
{
    /// <summary>Returns the names in a statement, also those in a literal of the type <c>regclass</c>.</summary>
    public static IEnumerable<DumpedName> FindAll(string statement)
    {
        var words = SqlWord.Split(statement);
        for (var i = 0; i + 2 < words.Count; i++)
        {
            if (words[i + 1].Text == ".")
            {
                yield return new(words[i].Name, words[i + 2].Name);
            }
            else if (words[i].Text is ['\'', .. var inner, '\''] && words.ElementAtOrDefault(i + 3).Text == "regclass")
            {
                foreach (var name in FindAll(inner.Replace("''", "'", StringComparison.Ordinal)))
                {
                    yield return name;
                }
            }
        }
    }
}
