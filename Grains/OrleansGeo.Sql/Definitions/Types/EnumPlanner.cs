using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans CREATE TYPE … AS ENUM, and the changes of labels.</summary>
internal sealed class EnumPlanner(TypeEditor editor)
{
    public void Create(CreateEnumStatement create)
    {
        var (identity, seen) = (editor.IdentityOf(create.Name), new HashSet<string>(StringComparer.Ordinal));
        if (create.Labels.FirstOrDefault(label => !seen.Add(label)) is { } repeated)
        {
            throw new SqlException(SqlStates.UniqueViolation, $"enum label \"{repeated}\" is listed twice", create.Offset);
        }

        editor.Create(new EnumType(identity, create.Labels));
    }

    public void AddLabel(TableDescriptor record, EnumType type, TypeAction.AddLabel add)
    {
        if (type.Labels.Contains(add.Label))
        {
            editor.Plan.Skip(add.IfNotExists, Exists(add.Label));
            return;
        }

        var position = add.Neighbor is null ? type.Labels.Length : PositionOf(type, add.Neighbor) + (add.IsBefore ? 0 : 1);
        editor.Redefine(record, type.Insert(position, add.Label));
    }

    public void RenameLabel(TableDescriptor record, EnumType type, TypeAction.RenameLabel rename)
    {
        var next = (EnumType)editor.AsStored(type.Rename(PositionOf(type, rename.Label), rename.Next));
        if (type.Labels.Contains(rename.Next))
        {
            throw Exists(rename.Next);
        }

        editor.Redefine(record, next);
        new LabelRewrites(editor, next, rename).Add(record);
    }

    private int PositionOf(EnumType type, string label)
    {
        var position = type.Labels.IndexOf(label);
        if (position < 0)
        {
            throw new SqlException(
                SqlStates.InvalidParameterValue, $"\"{ValueLimits.Excerpt(label)}\" is not an existing enum label", editor.Plan.Offset);
        }

        return position;
    }

    private SqlException Exists(string label) =>
        new(SqlStates.DuplicateObject, $"enum label \"{label}\" already exists", editor.Plan.Offset);
}
