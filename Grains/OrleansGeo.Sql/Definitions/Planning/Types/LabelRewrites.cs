using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Plans the work of RENAME VALUE on the users of an enum. Rows store labels, so each table is rewritten.</summary>
internal sealed class LabelRewrites(TypeSteps steps, EnumType from, EnumType to, TypeAction.RenameLabel rename)
{
    public void Add(TableDescriptor type)
    {
        var (found, seen) = (new List<TableDescriptor> { type }, new HashSet<long>());
        for (var i = 0; i < found.Count; i++)
        {
            var users = steps.Catalog.Objects.UsesOf(found[i].Identity).Select(static one => one.User);
            found.AddRange(users.Where(user => seen.Add(user.Identity)));
        }

        foreach (var user in found[1..])
        {
            if (FindObstacle(user) is { } use)
            {
                throw SqlException.Unsupported($"a new name for a label in {use}{RowlessObjects.Describe(user.Spec)}", steps.Plan.Offset);
            }

            if (user.Spec.View is { } view)
            {
                Redefine(user, view);
            }
            else if (user.Spec.Columns.Any(HasEnum))
            {
                Rewrite(user);
            }
        }
    }

    private bool IsOfEnum(SqlType? type) => type?.Definition?.Identity.Oid == from.Identity.Oid;

    private bool HasEnum(ColumnSpec column) => IsOfEnum(TypeRecords.Parse(column.SqlType));

    private string? FindObstacle(TableDescriptor user)
    {
        var ids = user.ColumnIds.Where((_, i) => HasEnum(user.Spec.Columns[i])).ToHashSet();
        if (user.Spec.Kind == RecordKind.Type)
        {
            return "the base of ";
        }

        if (user.Spec.ForeignKeys.Any(key => ids.Overlaps(key.Link!.ColumnIds)) || user.Referrers.Any(one => ids.Overlaps(one.ColumnIds)))
        {
            return "a foreign key of ";
        }

        if (from.Equals(RegionTypes.EnumOf(user.Spec, user.Spec.Locality)))
        {
            return "the region column of ";
        }

        var texts = user.Spec.Routines.Select(static one => one.Text).Concat(user.Spec.Triggers.Select(static one => one.Condition ?? ""));
        var isLinked = ObjectUses.UsesInTrees(user).Any(use => use.Record == TypeRecords.IdOf(from));
        return isLinked || texts.Any(MayBeIn) ? "an expression of " : null;
    }

    // True if a text has the label as a literal of any type.
    private bool MayBeIn(string text) =>
        LiteralEdit.StringsIn(text).Any(one => (Renamed(one, isArray: false) ?? Renamed(one, isArray: true)) is not null);

    private string? Renamed(Token literal, bool isArray) => TypedLiterals.WithLabel(literal.Text, isArray, rename.Label, rename.Next);

    // An equal literal may be a string, or of another enum.
    private LiteralEdit? EditOf(Token literal, List<SqlType> read)
    {
        if (read.Find(IsOfEnum) is not { } type || Renamed(literal, isArray: type.Element is not null) is not { } next)
        {
            return null;
        }

        if (read.Count > 1)
        {
            throw SqlException.Unsupported("a new name for a label in a literal that has several types");
        }

        return new(literal, Identifiers.QuoteText(next));
    }

    private void Redefine(TableDescriptor view, ViewSpec spec)
    {
        if (!MayBeIn(spec.Query))
        {
            return;
        }

        var (tables, types) = (steps.Catalog.ForQueries(), new LiteralTypes());
        var named = tables.FindTable(view.Spec.Name)!.View!;
        ViewBinder.BindAlone(named, tables, new() { Literals = types });

        // The stored text lacks the names of objects, so its literals have other offsets.
        var edits = LiteralEdit.StringsIn(spec.Query)
            .Zip(LiteralEdit.StringsIn(named.Query), (stored, bound) => EditOf(stored, types.At(bound.Offset)))
            .OfType<LiteralEdit>().ToList();
        if (edits.Count > 0)
        {
            var names = spec.Names.Select(name => name with
            {
                Offset = name.Offset + edits.Where(edit => edit.Literal.Offset < name.Offset).Sum(static edit => edit.Growth),
            });
            var next = spec with { Query = LiteralEdit.Apply(spec.Query, edits), Names = [.. names] };
            steps.Plan.Add(new DefinitionStep.OnDefinition(new(view, view.Spec with { View = next }), "changeView"));
        }
    }

    // A rewrite replaces all steps of its plan, so each table gets its own.
    private void Rewrite(TableDescriptor table)
    {
        var own = new TableSteps(new(steps.Catalog, table.Spec, steps.Context), new() { Offset = steps.Plan.Offset });
        foreach (var (position, column) in own.Table.Spec.Columns.Index().Where(one => HasEnum(one.Item)))
        {
            var before = RowLayout.TypeOf(column);
            var after = StoredType.Declared(TypeCopies.Replace(before.Sql, to));
            var function = new ScalarFunction("relabel", [before.Sql], after.Sql, FunctionTraits.None, _ => call => Renamed(call[0]));
            own.Rewrite.TryNoteConversion(column.Name, new Call(function, [new ColumnRef(position, before.Sql)], after.Sql));
            own.Table.SetColumn(column with
            {
                SqlType = after.Sql.Declaration,
                Default = column.Default is { } value ? after.Store(Renamed(before.ToSql(value, steps.Context))) : null,
            });
        }

        own.Table.Spec = TableExpressions.Follow(table.Spec, own.Table.Spec, (_, tree) => Renamed(tree));
        own.Rewrite.IsNeeded = true;
        own.FinishRewrite();
        steps.Plan.Steps.AddRange(own.Plan.Steps);
        steps.Plan.Notices.AddRange(own.Plan.Notices);
    }

    private Expression Renamed(Expression tree) => tree
        .RewriteUp(node => node is Constant constant && IsOfEnum(node.Type) ? constant with { Value = Renamed(constant.Value) } : node)
        .WithDefinedTypes(type => IsOfEnum(type) ? TypeCopies.Replace(type, to) : type);

    private SqlValue Renamed(SqlValue value) => value.Reference switch
    {
        SqlValue[] elements => SqlValue.Array(Array.ConvertAll(elements, Renamed)),
        string label when label == rename.Label => SqlValue.Text(rename.Next),
        _ => value,
    };
}
