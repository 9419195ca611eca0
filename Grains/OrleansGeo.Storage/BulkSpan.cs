namespace OrleansGeo.Storage;

/// <summary>Consecutive bulk puts of a <see cref="WriteBatch"/> whose keys ascend.</summary>
/// <param name="Load">The number by which the writer names the load.</param>
/// <param name="Start">The position of the first put in the encoded batch.</param>
/// <param name="Last">The position of the last put.</param>
/// <param name="End">The position after it.</param>
/// <param name="Count">The number of puts.</param>
internal readonly record struct BulkSpan(long Load, int Start, int Last, int End, int Count);
