namespace ActorHa.Dashboard;

/// <summary>Caches a value for all clients. It is computed on demand when it has expired, and never twice at the same time.</summary>
internal sealed class ExpiringValue<T>(TimeSpan keep, TimeProvider time, Func<Task<T>> make)
{
    private readonly Lock _lock = new();
    private Task<T>? _value;
    private long _made;

    public Task<T> GetAsync()
    {
        lock (_lock)
        {
            if (_value is null || (_value.IsCompleted && time.GetElapsedTime(_made) >= keep))
                (_made, _value) = (time.GetTimestamp(), make());
            return _value;
        }
    }
}
