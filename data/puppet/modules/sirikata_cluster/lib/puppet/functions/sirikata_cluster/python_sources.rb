# The texts of all Python files below a folder, by their relative paths, in sorted order.
Puppet::Functions.create_function(:'sirikata_cluster::python_sources') do
  def python_sources(folder)
    paths = Dir.glob('**/*.py', base: folder).sort
    paths.map { |path| [path, File.read(File.join(folder, path), encoding: 'UTF-8')] }.to_h
  end
end
