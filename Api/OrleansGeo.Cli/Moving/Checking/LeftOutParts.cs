using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>Removes the columns, defaults and checks that the user leaves out from their tables.</summary>
internal sealed class LeftOutParts(ImmutableArray<string> titles, Causes causes)
{
    /// <summary>Returns a table of a dump, and its description, without these parts and without the parts that read them.</summary>
    public (DumpedObject Dumped, SourceTable Table) RemoveFrom(DumpedObject dumped, SourceTable table)
    {
        if (titles.IsEmpty || TableParts.Of(dumped) is not { } whole)
        {
            return (dumped, table);
        }

        var gone = whole.Parts.Where(part => IsNamed(whole.TitleOf(part)))
            .ToDictionary(static part => part, part => causes.Add(new(FindingKind.IsLeftOut, whole.TitleOf(part))));
        foreach (var (column, cause) in gone.Where(static one => one.Key.IsColumn).ToList())
        {
            foreach (var reader in whole.Parts.Where(part => part.Reads([column.Name]) && !gone.ContainsKey(part)))
            {
                causes.AddConsequence(gone[reader] = cause, whole.TitleOf(reader));
            }
        }

        var columns = new List<string>();
        foreach (var (column, cause) in gone.Where(static one => one.Key.IsColumn))
        {
            causes.AddMissing(cause, dumped, column.Name);
            columns.Add(column.Name);
        }

        var rest = table.Without(columns);
        if (rest.Key.Length < table.Key.Length || rest.Stored.IsEmpty)
        {
            throw CommandFailedException.Usage($"{table.Name} needs its key, and at least one column", $"--leave-out '{dumped.Title}'");
        }

        var creation = whole.Create(whole.Parts.Except(gone.Keys).Select(part => TextOf(whole, part)), hasTail: true);

        // The later statements are about the table, or about one column.
        var later = dumped.Statements.Skip(1).Where(statement => !TableParts.Names(statement, columns, skipped: 6));
        return (dumped with { Statements = [creation, .. later] }, rest);
    }

    private bool IsNamed(string title) => titles.Contains(title, StringComparer.Ordinal);

    private string TextOf(TableParts whole, TablePart part)
    {
        if (part.WithoutDefault is null || !IsNamed(whole.TitleOfDefault(part)))
        {
            return part.Text;
        }

        causes.Add(new(FindingKind.IsLeftOut, whole.TitleOfDefault(part)));
        return part.WithoutDefault;
    }
}
