using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Target;

/// <summary>The phase of a move that executes a <see cref="SchemaStep"/>.</summary>
internal enum SchemaStage
{
    /// <summary>Before the rows are copied.</summary>
    Tables,

    /// <summary>After the last change. So no trigger or foreign key acts on what the source has done already.</summary>
    Switch,

    /// <summary>
    /// While the application uses the target: the rows move to the regions of their parents. An earlier <c>FOLLOWS</c> would refuse rows
    /// that arrive before their parent, and rows whose parent the source has deleted.
    /// </summary>
    Gathering,

    /// <summary>While the application uses the target: the rows are tested for their foreign keys.</summary>
    Validation,
}

/// <summary>The statements that create one object of the source on the target.</summary>
/// <param name="Stage">Its phase.</param>
/// <param name="Title">The title of the object.</param>
/// <param name="Statements">The statements.</param>
/// <param name="Undo">For a foreign key or trigger, the statement that removes it if the source turns out to be still in use.</param>
internal sealed record SchemaStep(SchemaStage Stage, string Title, ImmutableArray<string> Statements, string? Undo = null)
{
    private const string NotValid = " NOT VALID";

    /// <summary>Returns the steps of each object, in the order of the dump. The first one creates it.</summary>
    public static IEnumerable<(DumpedObject Object, ImmutableArray<SchemaStep> Steps)> Plan(
        IEnumerable<DumpedObject> objects, Func<DumpedObject, string?> localityOf)
    {
        var stage = SchemaStage.Tables;
        foreach (var dumped in objects)
        {
            // A comment follows its object.
            stage = dumped.Kind switch
            {
                DumpedObject.ForeignKey or DumpedObject.Trigger => SchemaStage.Switch,
                DumpedObject.Comment => stage,
                _ => SchemaStage.Tables,
            };
            var (step, first) = (new SchemaStep(stage, dumped.Title, dumped.Statements), dumped.Statements[0]);
            yield return (dumped, dumped.Kind switch
            {
                DumpedObject.ForeignKey => OfForeignKey(step with { Undo = OfConstraint(first, "DROP") }),
                DumpedObject.Trigger => [step with { Undo = DropOfTrigger(first) }],
                _ => [localityOf(dumped) is { } locality ? step.WithFirst(LocalityFile.AddTo(first, locality)) : step],
            });
        }
    }

    /// <summary>Returns the step that lets a table follow its parent. The target accepts it again after an interruption.</summary>
    public static SchemaStep OfFollower(LocalityLine line) =>
        new(SchemaStage.Gathering, $"table {line.Table}", [$"ALTER TABLE {line.Table} SET LOCALITY {line.Text}"]);

    private static ImmutableArray<SchemaStep> OfForeignKey(SchemaStep step) => step.Statements[0] is var first
        && first.EndsWith(NotValid, StringComparison.Ordinal)
            ? [step]
            : [step.WithFirst(first + NotValid), new(SchemaStage.Validation, step.Title, [OfConstraint(first, "VALIDATE")])];

    // The statement is "ALTER TABLE ONLY table ADD CONSTRAINT name …". Names without quotes have no capital letters.
    private static string OfConstraint(string addition, string verb)
    {
        var words = SqlWord.Split(addition);
        var add = words.FindIndex(static word => word.Text == "ADD");
        return $"{addition[..words[add].Start]}{verb} CONSTRAINT {words[add + 2].Text}";
    }

    // The statement is "CREATE TRIGGER name … ON schema.table …".
    private static string DropOfTrigger(string creation)
    {
        var words = SqlWord.Split(creation);
        var (name, on) = (words.FindIndex(static word => word.Text == "TRIGGER") + 1, words.FindIndex(static word => word.Text == "ON"));
        return $"DROP TRIGGER {words[name].Text} {creation[words[on].Start..words[on + 3].End]}";
    }

    private SchemaStep WithFirst(string statement) => this with { Statements = Statements.SetItem(0, statement) };
}
