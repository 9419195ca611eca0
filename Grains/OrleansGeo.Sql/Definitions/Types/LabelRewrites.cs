using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the work of RENAME VALUE on the users of an enum. Rows store labels, so each table is rewritten.</summary>
internal sealed class LabelRewrites(TypeEditor editor, EnumType to, TypeAction.RenameLabel rename)
{
    private readonly RenamedLabel _renamed = new(to, rename.Label, rename.Next);

    public void Add(TableDescriptor type)
    {
        var (found, seen) = (new List<TableDescriptor> { type }, new HashSet<long>());
        for (var i = 0; i < found.Count; i++)
        {
            var users = editor.Catalog.Objects.UsesOf(found[i].Identity).Select(static one => one.User);
            found.AddRange(users.Where(user => seen.Add(user.Identity)));
        }

        // A rewrite also changes the records at the other ends of its foreign keys, so the rewrites come last.
        var changes = found[1..].Select(user => (User: user, Next: NextOf(user))).ToLookup(one => NeedsRewrite(one.User.Spec, one.Next));
        foreach (var (user, next) in changes[false])
        {
            if (!TableLocalityChanges.AreSame(user, user with { Spec = next }))
            {
                editor.Redefine(user, next, user.Spec.View is null ? "changeType" : "changeView");
            }
        }

        foreach (var (table, next) in changes[true])
        {
            Rewrite(table, next);
        }
    }

    // Indexes and generated columns store the results of their trees.
    private static IEnumerable<byte> StoredTreesOf(TableSpec table) => TableExpressions.In(table)
        .Where(static one => one.Kind is PlaceKind.IndexPart or PlaceKind.IndexPredicate or PlaceKind.Generated)
        .SelectMany(static one => one.Tree?.Nodes ?? []);

    private bool NeedsRewrite(TableSpec record, TableSpec next) => record.Kind == RecordKind.Table
        && (record.Columns.Any(_renamed.IsIn) || !StoredTreesOf(record).SequenceEqual(StoredTreesOf(next)));

    private TableSpec NextOf(TableDescriptor user)
    {
        if (user.PendingChecks.Any(static pending => pending.Check.Tree?.Links.Any(static link => link.Type is not null) == true))
        {
            throw new SqlException(
                SqlStates.ObjectInUse, $"a new check of {user.Spec.Name} is testing its rows; wait until that ends", editor.Plan.Offset);
        }

        var regions = editor.Catalog.Database.Regions.Concat(user.Partitions.Select(static one => one.Region));
        if (_renamed.IsIn(RegionTypes.EnumOf(user.Spec, user.Spec.Locality)?.Type) && regions.Contains(rename.Label))
        {
            throw new SqlException(
                SqlStates.InvalidTableDefinition,
                $"the label \"{rename.Label}\" is a region, so the region column of {user.Spec.Name} needs it", editor.Plan.Offset);
        }

        var next = _renamed.ApplyTo(user);
        return next with
        {
            View = next.View is { } view && MayBeIn(view.Query) ? WithLiterals(next.Name, view) : next.View,
            Routines = [.. next.Routines.Zip(StoredRoutines.In(user.Spec), WithLiterals)],
        };
    }

    // True if a text has the label as a literal of any type.
    private bool MayBeIn(string text) =>
        LiteralEdit.StringsIn(text).Any(one => (Renamed(one, isArray: false) ?? Renamed(one, isArray: true)) is not null);

    private string? Renamed(Token literal, bool isArray) => TypedLiterals.WithLabel(literal.Text, isArray, rename.Label, rename.Next);

    // An equal literal may be a string, or of another enum.
    private LiteralEdit? EditOf(Token literal, List<SqlType> read)
    {
        if (read.Find(_renamed.IsIn) is not { } type || Renamed(literal, isArray: type.Element is not null) is not { } next)
        {
            return null;
        }

        if (read.Count > 1)
        {
            throw SqlException.Unsupported("a new name for a label in a literal that has several types");
        }

        return new(literal, Identifiers.QuoteText(next));
    }

    private ViewSpec WithLiterals(string view, ViewSpec spec)
    {
        var (tables, types) = (editor.Catalog.ForQueries(), new LiteralTypes());
        var named = tables.FindTable(view)!.View!;
        ViewBinder.BindAlone(named, tables, new() { Literals = types });

        // The stored text lacks the names of objects, so its literals have other offsets.
        var edits = LiteralEdit.StringsIn(spec.Query)
            .Zip(LiteralEdit.StringsIn(named.Query), (stored, bound) => EditOf(stored, types.At(bound.Offset)))
            .OfType<LiteralEdit>().ToList();
        var names = spec.Names.Select(name => name with
        {
            Offset = name.Offset + edits.Where(edit => edit.Literal.Offset < name.Offset).Sum(static edit => edit.Growth),
        });
        return spec with { Query = LiteralEdit.Apply(spec.Query, edits), Names = [.. names] };
    }

    // A routine from before cluster version 4 has only the texts of its defaults.
    private RoutineSpec WithLiterals(RoutineSpec stored, SqlRoutine routine)
    {
        var (syntax, names) = (routine.Syntax, editor.Catalog.ForRoutine(routine.Syntax));
        if (!stored.Defaults.IsEmpty || !syntax.Parameters.Any(one => MayBeIn(one.DefaultText ?? "")))
        {
            return stored;
        }

        var parameters = syntax.Parameters.Zip(DeclaredTypes.OfParameters(syntax, names), (one, type) =>
            one.DefaultText is { } text && MayBeIn(text) ? one with { DefaultText = Edit(text, type) } : one);
        return stored with { Text = RoutinePrinter.Print(syntax with { Parameters = [.. parameters] }, schema: null) };

        string Edit(string text, SqlType type)
        {
            var types = new LiteralTypes();
            var statement = new BindingContext(names, [], new() { Literals = types }) { IsForDefinition = true };
            SchemaExpressions.Bind(SchemaExpressions.Parse(text), ExpressionPlace.OfDefault(type), statement);
            var edits = LiteralEdit.StringsIn(text).Select(one => EditOf(one, types.At(one.Offset)));
            return LiteralEdit.Apply(text, edits.OfType<LiteralEdit>());
        }
    }

    // A rewrite replaces all subcommands of its plan, so each table gets its own.
    private void Rewrite(TableDescriptor table, TableSpec next)
    {
        var own = new TableEditor(new(editor.Catalog, next, editor.Context), new() { Offset = editor.Plan.Offset });

        // No row has the label in its region column.
        var region = (next.Locality as TableLocality.RegionalByRow)?.Column;
        foreach (var (position, column) in table.Spec.Columns.Index().Where(one => _renamed.IsIn(one.Item) && one.Item.Name != region))
        {
            own.Rewrite.TryNoteConversion(column.Name, _renamed.ConversionOf(column, position));
        }

        (own.Rewrite.IsNeeded, own.Rewrite.RenamesLabel) = (true, true);
        own.FinishRewrite();
        editor.Plan.Subcommands.AddRange(own.Plan.Subcommands.Select(one => one with { Sources = [table] }));
        editor.Plan.Notices.AddRange(own.Plan.Notices);
    }
}
