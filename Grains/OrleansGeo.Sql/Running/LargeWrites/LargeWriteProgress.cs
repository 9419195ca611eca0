namespace OrleansGeo.Sql.Running;

/// <summary>The state of a <see cref="LargeWrite"/> that lasts over all steps of a COPY.</summary>
internal sealed class LargeWriteProgress
{
    /// <summary>True once a chunk has not met the foreign keys of a table to itself. All its rows are then tested at the end.</summary>
    public bool PostponesOwnReferences { get; set; }
}
