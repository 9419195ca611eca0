namespace OrleansGeo.Schema;

/// <summary>
/// A client in the process of a node can read a definition, edit it with <c>with</c>, and send it back. The copy still has the trees and
/// the ids of sequences of the original, which the client cannot see. This class removes them, so that the strings decide, as they do for
/// a client in another process. Pure.
/// </summary>
internal static class RequestedSpecs
{
    public static TableSpec Of(TableSpec table, RequestOptions options) => options.IsBoundBySql ? table : table with
    {
        Columns = Map(table.Columns, Unbound),
        Checks = Map(table.Checks, Unbound),
        Indexes = Map(table.Indexes, Unbound),
    };

    public static TableChange Of(TableChange change, RequestOptions options) =>
        options.IsBoundBySql ? change : new(Map(change.AddColumns, Unbound));

    public static CheckSpec Of(CheckSpec check, RequestOptions options) => options.IsBoundBySql ? check : Unbound(check);

    public static IndexWork Of(IndexWork work, RequestOptions options) =>
        !options.IsBoundBySql && work is IndexWork.Add add ? new IndexWork.Add(Unbound(add.Index)) : work;

    private static ColumnSpec Unbound(ColumnSpec column) =>
        column.Owning([]) with { Tree = null, UsedSequence = null, IdentityLimits = null, SequenceComment = null };

    private static CheckSpec Unbound(CheckSpec check) => check with { Tree = null };

    private static IndexSpec Unbound(IndexSpec index) => index with { Trees = [] };

    // The definition has not been validated yet.
    private static ImmutableArray<T> Map<T>(ImmutableArray<T> parts, Func<T, T> change) =>
        parts.IsDefault ? parts : ImmutableArray.CreateRange(parts, change);
}
